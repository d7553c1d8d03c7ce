// import --from: reads configs of other products as a tree for an import.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/transfer/config_folder.h"
#include "cli/transfer/import_betas.h"
#include "cli/users/password_option.h"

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
};

void add_source_options(CLI::App& command, SourceOption& option);

struct ThirdPartyConfigs {
  Tree tree;                                   // names are application/cluster/name
  std::map<std::string, std::string> sources;  // the name of each config in the source
  std::optional<Betas> betas = {};             // nullopt if the source does not tell them
};

// `from`: a folder, a file, "-", or the URL of a running server. An error contains all configs without a valid key,
// with advice.
Result<ThirdPartyConfigs> read_third_party(const SourceOption& option, const std::string& from,
                                           const std::string& include, const ImportTarget& target);

}  // namespace cc::cli
