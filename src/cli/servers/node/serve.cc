#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "server/node/run_server.h"

namespace cc::cli {
namespace {

// Returns "Settings of server" for "server.tls.key_file".
std::string setting_help_group(std::string_view setting) {
  const std::size_t dot = setting.find('.');
  return dot == std::string_view::npos ? "Options" : "Settings of " + std::string(setting.substr(0, dot));
}

}  // namespace

void add_serve_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<NodeSettingsOptions>();
  CLI::App* command = add_command(root, "serve", "Run a node until it receives a signal");
  command->add_option("--config", options->config_path, "Settings file (YAML; or CONFIG_PATH)")->type_name("FILE");
  for (const node::SettingDescriptor& setting : node::all_settings()) {
    const std::string_view default_label =
        setting.default_description.empty() ? setting.default_value : setting.default_description;
    const auto add = [&](const std::string& flag, const std::string& name, const std::string& description) {
      add_setting_option(*command, options, flag, name, description,
                         default_label.empty() ? "TEXT" : fmt::format("[{}]", default_label))
          ->group(setting_help_group(setting.name));
    };
    const std::string name(setting.name);
    add(setting.flag_name(), name, std::string(setting.description));
    if (setting.is_secret)
      add(setting.flag_name() + "-file", name + "_file", std::string(setting.description) + ", from a file");
  }
  command->footer(format_examples({
      "config-center serve                                       one node, all defaults, on 127.0.0.1:8848",
      "config-center serve --data-dir /var/lib/config-center --server-host 0.0.0.0",
      "config-center serve --config /etc/config-center/config.yaml --log-level debug",
      "CONFIG_CENTER_SERVER_PORT=9000 config-center serve        each setting has a variable, too",
  }));
  set_handler(*command, session, [options]() -> Result<int> {
    auto status = node::run_server({.config_path = options->config_path, .flags = options->overrides});
    if (!status && status.error().code == Code::invalid_argument) return usage_error(std::move(status).error());
    return status;
  });
}

}  // namespace cc::cli
