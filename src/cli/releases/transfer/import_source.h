// apply --from: reads configs of other products as a tree for an import.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/administration/password_option.h"
#include "cli/releases/transfer/config_folder.h"
#include "cli/releases/transfer/import_betas.h"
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

  // Whether the patterns select a config that has these names.
  bool selects(const std::string& source, const std::string& name) const;
  bool selects(const ConfigKey& key) const { return selects(key.application + "/" + key.name, key.name); }
};

// `from`: a folder, a file, "-", or the URL of a running server. Prints notes to standard error.
Result<ThirdPartySource> read_third_party(const SourceOption& option, const std::string& from,
                                          const std::string& include, const ImportTarget& target);

struct ThirdPartyConfigs {
  Tree tree;                                   // names are application/cluster/name
  std::map<std::string, std::string> sources;  // the name of each config in the source
  std::optional<Betas> betas = {};             // nullopt if the source does not tell them
};

// An error contains all configs without a valid key, with advice.
Result<ThirdPartyConfigs> configs_to_import(const ThirdPartySource& source);

}  // namespace cc::cli
