// The settings of a node, for commands that work on its data directory directly.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/result.h"
#include "server/node/settings/settings.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace cc::cli {

struct NodeSettingsOptions {
  std::string config_path;
  std::map<std::string, std::string> overrides;  // setting → value from an option
};
// --config and --data-dir; for the commands of `backup`, also --recovery-secret-file.
void add_node_options(CLI::App& command, const std::shared_ptr<NodeSettingsOptions>& options);
// An option for a setting of the node.
CLI::Option* add_setting_option(CLI::App& command, const std::shared_ptr<NodeSettingsOptions>& options,
                                const std::string& flag, const std::string& setting, const std::string& description,
                                const std::string& value_name);
// Returns a usage error if a setting is invalid, and conflict if the data directory is from 1.x. Calls Vault to decrypt
// the settings that it has encrypted.
Result<node::Settings> load_node_settings(const NodeSettingsOptions& options);
// Skips the decryption, so that commands that need no secret work while Vault is down.
Result<node::Settings> load_node_settings_without_vault(const NodeSettingsOptions& options);

}  // namespace cc::cli
