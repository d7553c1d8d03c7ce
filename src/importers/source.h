// Imports configs of other products. Each product has a source file in this directory, which reads its exports and
// running servers. It does not change them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/zip.h"
#include "documents/import/export_manifest.h"
#include "documents/import/third_party_export.h"
#include "model/types.h"

namespace cc::importers {

enum class SourceKind { apollo, consul, nacos, spring };

// How to interpret Consul's keys.
enum class ConsulLayout {
  auto_detect,  // spring if a key has such a name, otherwise values
  values,       // each value is a config
  spring,       // Spring Cloud Consul: NAME[,PROFILE]/data, or one key for each property
};

struct SourceOptions {
  std::string url;      // of a running server; empty: reads an export
  ImportTarget target;  // where to import; empty members: same names as in the source
  // Selects an environment (Apollo) or a namespace (Nacos) of the source; empty: the one with the target's name.
  std::string environment;
  std::vector<std::string> applications;            // only these; required for a Spring server, which cannot list them
  std::vector<std::string> profiles;                // Spring: also these profiles
  std::string label;                                // Spring: a branch or tag
  std::string strip_prefix;                         // Consul: only keys with this prefix, which is removed
  ConsulLayout layout = ConsulLayout::auto_detect;  // Consul
  std::string user, password, token;                // empty: no authentication
  std::string ca_file;                              // PEM; empty: the system's CA certificates
  bool include_history = false;                     // Apollo and Nacos: also read the earlier releases
};

// Content for the clients that have one of the addresses or labels; without any, for all clients.
struct SourceGrayRelease {
  std::string name, content;
  std::vector<std::string> ips = {}, labels = {};
};

struct SourceConfig {
  std::string source_name;  // its name there: "config/shop,dev/data"
  std::string application, cluster, name;
  std::string content;
  std::optional<Format> format = {};  // nullopt: determined by the name
  bool is_secret = false;
  std::string declared_type = {}, encrypted_data_key = {};  // as in ReleaseInfo

  // Only from a running Apollo or Nacos.
  bool is_released = true;  // false: clients get no content
  SourceRelease release = {};
  std::vector<SourceRelease> history = {};  // oldest first
  std::optional<std::string> draft_content = {};
  std::optional<std::vector<SourceGrayRelease>> gray_releases = {};  // nullopt: unknown
  std::vector<Error> unsupported_features = {};                      // what cannot be imported

  std::string path() const { return application + "/" + cluster + "/" + name; }
};

struct ImportedConfigs {
  std::vector<SourceConfig> configs;
  std::vector<ErrorValue> notes;        // messages for users: what was skipped, and how data were interpreted
  std::string source_environment = {};  // of the source, if it is known: model/migration.h

  // For the verification.
  std::vector<SourceConfig> skipped_configs = {};  // shared configs that applications read, but that are not imported
  std::string nacos_namespace = {};                // as clients send it
};

constexpr const char* kDefaultCluster = "default";
constexpr std::size_t kMaxHistoryReleases = 1000;  // earlier releases of one config

// Gets a config with its content, and says whether to read its earlier releases. Called by several threads.
using HistoryFilter = std::function<bool(const SourceConfig&)>;

// The parts that are not empty, with semicolons.
std::string join_description(std::vector<std::string> parts);
// Other products serve a content that is invalid in its format, so such a config becomes text.
void fall_back_to_text_if_invalid(SourceConfig& config, std::vector<ErrorValue>& notes);

// `files`: the export if `url` is empty. Names may be invalid as config keys; the caller must check them.
Result<ImportedConfigs> read_source_configs(SourceKind kind, const SourceOptions& options, std::vector<ZipEntry> files);

Result<ImportedConfigs> read_apollo_configs(const SourceOptions& options, std::vector<ZipEntry> files);
Result<ImportedConfigs> read_consul_configs(const SourceOptions& options, std::vector<ZipEntry> files);
Result<ImportedConfigs> read_nacos_configs(const SourceOptions& options, std::vector<ZipEntry> files);
Result<ImportedConfigs> read_spring_configs(const SourceOptions& options, std::vector<ZipEntry> files);

// Keeps the configs that belong to the target. If the source has only one application or cluster, it gets the target's
// name. Otherwise the one with that name is selected; invalid_argument if there is none. Configs for all applications
// are skipped with a note if the target is another application.
Result<> map_to_target(ImportedConfigs& imported, const ImportTarget& target);

}  // namespace cc::importers
