// apply --from: reads configs of other products as a tree for an import.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/administration/password_option.h"
#include "cli/releases/transfer/config_tree.h"
#include "importers/source.h"

namespace CLI {
class App;
}

namespace cc::cli {

struct ImportSourceFlags {
  std::string product;  // apollo, consul, nacos, spring; empty: a tree in the format of export
  std::string environment, label, strip_prefix, layout, shared_application = "application";
  std::vector<std::string> applications, profiles, exclude_patterns;
  std::string user, token_file, ca_file;
  PasswordSource password_source;
  std::string verify_server_url, secrets_file;  // for the verification
  bool verify_all_reads = false;                // for the verification
};

void add_import_source_flags(CLI::App& command, ImportSourceFlags& source_flags);

bool is_server_url(std::string_view text);
// Whether a pattern of the shell matches the path or its last part.
bool matches_any_pattern(const std::string& path, const std::vector<std::string>& patterns);

// What was read from another product.
struct ThirdPartySource {
  importers::SourceKind kind{};
  importers::SourceOptions options{};
  std::vector<std::string> include_patterns{}, exclude_patterns{};  // everything is included by default
  importers::ImportedConfigs imported{};                            // only the selected configs
  std::size_t excluded_count = 0;
  std::vector<ZipEntry> export_files{};  // a Nacos or Consul export, kept for the verification

  // Whether the patterns select a config that has these names.
  bool is_selected(const std::string& source_name, const std::string& target_name) const;
};

// Reads the password and the token.
Result<> load_source_credentials(const ImportSourceFlags& source_flags, importers::SourceOptions& out);
// Also loads the credentials if there is a server to log in to.
Result<importers::SourceOptions> make_importer_options(const ImportSourceFlags& source_flags,
                                                       const std::string& location, const ImportTarget& target);

// `location`: a directory, a file, "-", or the URL of a running server. Prints notes to standard error.
Result<ThirdPartySource> read_third_party_source(const ImportSourceFlags& source_flags, const std::string& location,
                                                 const std::string& include_glob, const ImportTarget& target,
                                                 bool with_history = false);

struct ImportTree {
  ConfigTree tree;                                  // names are application/cluster/name
  std::map<std::string, std::string> source_names;  // the name of each config in the source
};

// Returns why `config` cannot be imported, or "" if it can. `sources_by_path` has the source names of the other
// configs.
std::string describe_import_problem(const importers::SourceConfig& config, const std::string& environment,
                                    const std::map<std::string, std::string>& sources_by_path);
void add_to_tree(const importers::SourceConfig& config, ConfigTree& tree);

// Fails if any config has no valid address. The error lists all of them, with advice.
Result<ImportTree> build_import_tree(const ThirdPartySource& source);

}  // namespace cc::cli
