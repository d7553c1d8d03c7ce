#include "cli/servers/node/node_settings.h"

#include <CLI/CLI.hpp>

#include "cli/session.h"
#include "server/node/data_directory.h"
#include "server/node/settings/vault.h"

namespace cc::cli {

CLI::Option* add_setting_option(CLI::App& command, const std::shared_ptr<NodeSettingsOptions>& options,
                                const std::string& flag, const std::string& setting, const std::string& description,
                                const std::string& value_name) {
  return command
      .add_option_function<std::string>(
          flag, [options, setting](const std::string& text) { options->overrides[setting] = text; }, description)
      ->type_name(value_name);
}

void add_node_options(CLI::App& command, const std::shared_ptr<NodeSettingsOptions>& options) {
  command.add_option("--config", options->config_path, "The node's settings file (YAML; or CONFIG_PATH)")
      ->type_name("FILE");
  add_setting_option(command, options, "--data-dir", "data_dir",
                     "The node's data directory; default: from its settings", "DIR");
  if (command.get_parent() == nullptr || command.get_parent()->get_name() != "backup") return;
  add_setting_option(command, options, "--recovery-secret-file", "backup.recovery_secret_file",
                     "File with the secret that opens backups without their key; by default, the password of admin",
                     "FILE");
}

Result<node::Settings> load_node_settings(const NodeSettingsOptions& options) {
  TRY(node::Settings settings, load_node_settings_without_vault(options));
  TRYV(node::decrypt_secrets_with_vault(settings));
  return settings;
}

Result<node::Settings> load_node_settings_without_vault(const NodeSettingsOptions& options) {
  TRY(node::Settings settings,
      or_usage_error(node::load_settings({.config_path = options.config_path, .flags = options.overrides})));
  TRYV(node::check_data_directory_version(settings.data_dir));
  return settings;
}

}  // namespace cc::cli
