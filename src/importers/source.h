// Reads configs from the exports and running servers of other products, without modifying them. Each product is
// implemented in its own file in this directory.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/zip.h"
#include "documents/import/export_manifest.h"
#include "documents/import/third_party_export.h"
#include "model/types.h"

namespace cc::importers {

enum class SourceKind { apollo, consul, nacos, spring };

std::string_view product_name(SourceKind kind);  // "apollo"

// How to interpret Consul's keys.
enum class ConsulLayout {
  auto_detect,  // `spring` if any key follows that layout, otherwise `values`
  values,       // each value is a config
  spring,       // Spring Cloud Consul: NAME[,PROFILE]/data, or one key for each property
};

struct SourceOptions {
  std::string url;      // A running server. If empty, an export is read.
  ImportTarget target;  // Where to import. Empty members keep the source's names.
  // The Apollo environment or Nacos namespace to read. Defaults to the one named like the target.
  std::string environment;
  std::vector<std::string> applications;  // Limits the import. Required for Spring, whose server cannot list them.
  std::vector<std::string> profiles;      // Spring: additional profiles to read
  std::string git_label;                  // Spring: a branch or tag
  std::string strip_prefix;               // Consul: only keys with this prefix, which is removed
  ConsulLayout layout = ConsulLayout::auto_detect;  // Consul
  std::string user, password, token;                // All empty for anonymous access.
  std::string ca_file;                              // PEM. Defaults to the system's CA certificates.
  bool include_history = false;                     // Apollo and Nacos: also read the earlier releases

  bool selects_application(std::string_view name) const;
};

// Content for clients that match one of `ips` or `labels`, or for all clients if both are empty.
struct SourceGrayRelease {
  std::string name, content;
  std::vector<std::string> ips = {}, labels = {};
};

struct SourceConfig {
  std::string source_name;  // For example, "config/shop,dev/data".
  std::string application, cluster, name;
  std::string content;
  std::optional<ConfigFormat> format = {};  // If unset, inferred from the name.
  bool is_secret = false;
  std::string declared_type = {}, encrypted_data_key = {};  // as in ReleaseInfo

  // The remaining members are set only when reading from a running Apollo or Nacos.
  bool is_released = true;  // If false, clients get no content.
  ThirdPartyRelease release = {};
  std::vector<ThirdPartyRelease> history = {};  // oldest first
  std::optional<std::string> draft_content = {};
  std::optional<std::vector<SourceGrayRelease>> gray_releases = {};  // nullopt if unknown
  std::vector<Error> unsupported_features = {};

  std::string path() const { return application + "/" + cluster + "/" + name; }
};

struct ImportedConfigs {
  std::vector<SourceConfig> configs;
  std::vector<MessageArg> notes;        // messages for users: what was skipped, and how data were interpreted
  std::string source_environment = {};  // Empty if unknown. See model/migration.h.

  // The remaining members are used for verification.
  std::vector<SourceConfig> skipped_configs = {};
  std::string nacos_namespace = {};  // as clients send it
};

// What was read from one environment of another product.
struct ThirdPartySource {
  SourceKind kind{};
  SourceOptions options{};
  std::vector<std::string> include_patterns{}, exclude_patterns{};  // everything is included by default
  ImportedConfigs imported{};                                       // only the selected configs
  std::size_t excluded_count = 0;
  std::vector<ZipEntry> export_files{};  // a Nacos or Consul export, kept for the verification

  // Whether the patterns select a config that has these names.
  bool is_selected(const std::string& source_name, const std::string& target_name) const;
};

constexpr const char* kDefaultConfigCluster = "default";
constexpr std::size_t kMaxHistoryReleases = 1000;  // earlier releases of one config

// Given a config with its content, returns whether to fetch its earlier releases. Must be thread-safe.
using NeedsHistoryPredicate = std::function<bool(const SourceConfig&)>;

// Whether a pattern of the shell matches the path or its last part.
bool matches_any_pattern(const std::string& path, const std::vector<std::string>& patterns);
// Returns why `config` cannot be imported, if so. `sources_by_path` has the source names of the other configs.
std::optional<MessageArg> find_address_problem(const SourceConfig& config, const std::string& environment,
                                               const std::map<std::string, std::string>& sources_by_path);
// Adds the config to the files of an import, as application/cluster/name.
void add_to_tree(const SourceConfig& config, std::vector<ZipEntry>& files, ExportManifest& manifest);

// Joins the non-empty parts with semicolons.
std::string join_with_semicolons(std::vector<std::string> parts);
// Changes the format to text, and adds a note, if the content or a gray release has a syntax error. Other products
// serve such content, so it must remain importable.
void fall_back_to_text_if_invalid(SourceConfig& config, std::vector<MessageArg>& notes);

// Reads from the server at `options.url`, or from the export in `files` if the URL is empty. Blocks. Returns the
// configs mapped to the target and sorted by path. The caller must check that their names form valid addresses.
Result<ImportedConfigs> read_source_configs(SourceKind kind, const SourceOptions& options, std::vector<ZipEntry> files);

// The per-product implementations of read_source_configs().
Result<ImportedConfigs> read_apollo_configs(const SourceOptions& options, std::vector<ZipEntry> files);
Result<ImportedConfigs> read_consul_configs(const SourceOptions& options, std::vector<ZipEntry> files);
Result<ImportedConfigs> read_nacos_configs(const SourceOptions& options, std::vector<ZipEntry> files);
Result<ImportedConfigs> read_spring_configs(const SourceOptions& options, std::vector<ZipEntry> files);

// Keeps only the configs that belong to `target`. If the source has a single application or cluster, it is renamed to
// the target's. Otherwise selects the one with the target's name, or fails with invalid_argument. Shared configs are
// skipped with a note if the target is another application. Does nothing if `target` has no application.
Result<> restrict_to_target(ImportedConfigs& imported, const ImportTarget& target);

}  // namespace cc::importers
