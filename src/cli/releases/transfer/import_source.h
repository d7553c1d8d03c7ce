// apply --from: reads configs of other products as a tree for an import.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/administration/password_option.h"
#include "cli/releases/transfer/config_folder.h"
#include "client/importers/source.h"

namespace CLI {
class App;
}

namespace cc::cli {

struct SourceOption {
  std::string kind;  // apollo, consul, nacos, spring; empty: a tree in the format of export
  std::string environment, label, strip, layout, shared_application = "application";
  std::vector<std::string> applications, profiles, exclude;
  std::string user, token_file, ca_file;
  PasswordOption password;
  std::string server, secrets_file;  // for the verification
  bool read_all = false;             // for the verification
};

void add_source_options(CLI::App& command, SourceOption& option);

bool is_server_url(std::string_view text);
// Whether a pattern of the shell matches the path or its last part.
bool matches_any_pattern(const std::string& path, const std::vector<std::string>& patterns);

// What was read from another product.
struct ThirdPartySource {
  importers::Kind kind{};
  importers::Options options{};
  std::vector<std::string> include{}, exclude{};  // patterns; no `include`: all
  importers::ImportedConfigs found{};             // only the selected configs
  std::size_t excluded = 0;                       // number of the others
  std::vector<ZipEntry> export_files{};           // of Nacos or Consul, which the verification reads again

  // Whether the patterns select a config that has these names.
  bool selects(const std::string& source, const std::string& name) const;
};

// Reads the password and the token.
Result<> add_credentials(const SourceOption& option, importers::Options& into);
// With the credentials, if there is a server to log in to.
Result<importers::Options> importer_options(const SourceOption& option, const std::string& from,
                                            const ImportTarget& target);

// `from`: a folder, a file, "-", or the URL of a running server. Prints notes to standard error.
Result<ThirdPartySource> read_third_party(const SourceOption& option, const std::string& from,
                                          const std::string& include, const ImportTarget& target,
                                          bool with_history = false);

struct ThirdPartyConfigs {
  Tree tree;                                   // names are application/cluster/name
  std::map<std::string, std::string> sources;  // the name of each config in the source
};

// The reason why a config cannot be imported; empty: it can. `before`: the sources of other configs, by their paths.
std::string fault_of(const importers::Config& config, const std::string& environment,
                     const std::map<std::string, std::string>& before);
void add_to_tree(const importers::Config& config, Tree& tree);

// An error contains all configs without a valid key, with advice.
Result<ThirdPartyConfigs> configs_to_import(const ThirdPartySource& source);

}  // namespace cc::cli
