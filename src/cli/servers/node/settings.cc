#include "server/node/settings/settings.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "server/node/backend_check.h"
#include "server/node/settings/certificate_warnings.h"
#include "server/node/settings/security_warnings.h"

namespace cc::cli {
namespace {

std::string settings_display_name(const std::string& file) {
  const std::string path = file.empty() ? getenv_or_empty("CONFIG_PATH") : file;
  return !path.empty() ? path : tr("the settings (no file, only the environment)");
}

// The volume of an optional Secret that does not exist has only entries of Kubernetes itself, such as "..data".
bool is_mounted(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::filesystem::exists(path, error);
  return std::ranges::any_of(std::filesystem::directory_iterator(path, error),
                             [](const auto& entry) { return !entry.path().filename().string().starts_with(".."); });
}

Result<> check_without_files(Session& session, const std::string& file, const std::string& not_mounted) {
  std::set<std::string> secret_files;  // their variables
  for (const node::SettingDescriptor& setting : node::all_settings()) {
    if (!setting.is_secret) continue;
    for (const std::string& variable : setting.environment_variables())
      secret_files.insert(variable + "_FILE");
  }
  node::SettingSources sources{.config_path = file};
  sources.get_env = [&](const char* name) { return secret_files.contains(name) ? nullptr : std::getenv(name); };
  TRYV(or_usage_error(node::load_settings(sources)));
  return session.print(
      {{"file", file}, {"not_mounted", not_mounted}},
      tr("{} is not mounted yet, so only the names and values of the settings were checked\n", not_mounted));
}

Result<> check_settings(Session& session, const std::string& file, const std::vector<std::string>& mounts) {
  if (const auto missing = std::ranges::find_if_not(mounts, is_mounted); missing != mounts.end())
    return check_without_files(session, file, *missing);
  TRY(node::Settings settings, or_usage_error(node::load_settings({.config_path = file})));
  TRYV(or_usage_error(node::validate_settings(settings)));
  boost::json::array warnings;
  std::string lines;
  const auto add = [&](const MessageArg& warning) {
    warnings.emplace_back(format_message(warning, MessageLanguage::english));
    lines += tr("warning: {}\n", localize_message(warning));
  };
  for (const Error& warning : node::collect_secret_file_warnings(settings))
    add(warning);
  const std::vector<node::ConfiguredCertificate> certificates = node::load_certificates(settings);
  for (const node::ConfiguredCertificate& certificate : certificates)
    if (const auto warning = node::certificate_expiry_warning(certificate, SystemClock().wall_time())) add(*warning);
  if (const auto warning = node::certificate_hostname_warning(settings, certificates)) add(*warning);
  for (const MessageArg& exposure : node::collect_security_warnings(settings))
    add(exposure);
  return session.print({{"file", file}, {"valid", true}, {"warnings", warnings}},
                       lines + tr("{}: valid\n", settings_display_name(file)));
}

Result<> connect_to_servers(Session& session, const std::string& file) {
  TRY(node::Settings settings, or_usage_error(node::load_settings({.config_path = file})));
  std::signal(SIGPIPE, SIG_IGN);  // a server may close its connection
  TRY(const std::vector<node::BackendCheckResult> servers, node::check_backends(settings, SystemClock()));
  if (servers.empty())
    return usage_error(tr("no server is configured: set database.host, cache.host or cache.sentinels"));
  boost::json::array items;
  std::string lines;
  for (const node::BackendCheckResult& server : servers) {
    items.push_back({{"server", server.backend_name},
                     {"primary", server.primary_endpoint},
                     {"warning", server.warning ? format_message(*server.warning, MessageLanguage::english) : ""}});
    lines += tr("ok: a node can write to {} at {}\n", server.backend_name, server.primary_endpoint);
    if (server.warning) lines += tr("warning: {}\n", localize_message(*server.warning));
  }
  return session.print({{"servers", items}}, lines);
}

// JSON output is flat, and contains the source of each value. Other output has the format of a settings file.
Result<> show_settings(Session& session, const std::string& file) {
  TRY(node::Settings settings, or_usage_error(node::load_settings({.config_path = file})));
  if (session.output_format != OutputFormat::json) return write_stdout(node::format_settings(settings));
  boost::json::object out;
  for (const node::SettingDescriptor& setting : node::all_settings()) {
    const std::string name(setting.name), value = setting.get(settings);
    out[name] = {{"value", setting.is_secret && !value.empty() ? "***" : value},
                 {"origin", settings.origin_by_setting.at(name)}};
  }
  return session.print(out);
}

Result<> print_settings_reference(Session& session) {
  boost::json::array out;
  for (const node::SettingDescriptor& setting : node::all_settings()) {
    const std::vector<std::string> variables = setting.environment_variables();
    out.push_back(
        {{"name", setting.name},
         {"default", setting.default_description.empty() ? setting.default_value : setting.default_description},
         {"meaning", setting.description},
         {"secret", setting.is_secret},
         {"flag", setting.flag_name()},
         {"variables", boost::json::array(variables.begin(), variables.end())}});
  }
  return session.print(out, [] { return node::render_settings_reference(); });
}

}  // namespace

void add_settings_command(CLI::App& parent, Session& session) {
  CLI::App* group = add_command_group(parent, "settings", "Check and show a node's settings");
  group->footer(format_examples(
      {"config-center node settings check /etc/config-center/config.yaml", "config-center node settings show"}));
  auto file = std::make_shared<std::string>();
  const std::string description = "Settings file; default: CONFIG_PATH, or only the environment";

  CLI::App* check_command = add_command(*group, "check", "Validate a settings file");
  check_command->add_option("file,--config", *file, description)->type_name("FILE");
  auto mounts = std::make_shared<std::vector<std::string>>();
  check_command
      ->add_option(
          "--if-mounted", *mounts,
          "If this file is missing or this directory is empty, skip checking files and secrets; may be repeated")
      ->allow_extra_args(false)
      ->type_name("FILE");
  check_command->footer(format_examples({"config-center node settings check /etc/config-center/config.yaml",
                                         "APP_ENV=production config-center node settings check config.yaml"}));
  set_handler(*check_command, session, [&session, file, mounts] { return check_settings(session, *file, *mounts); });

  CLI::App* connect_command =
      add_command(*group, "connect", "Test the PostgreSQL and Redis credentials and permissions; changes nothing");
  connect_command->add_option("file,--config", *file, description)->type_name("FILE");
  connect_command->footer(format_examples({"config-center node settings connect /etc/config-center/config.yaml",
                                           "config-center node settings connect -o json"}));
  set_handler(*connect_command, session, [&session, file] { return connect_to_servers(session, *file); });

  CLI::App* show_command =
      add_command(*group, "show", "Print the effective settings as YAML with their sources; secrets are masked");
  show_command->add_option("file,--config", *file, description)->type_name("FILE");
  show_command->footer(format_examples(
      {"config-center node settings show", "config-center node settings show config.yaml | grep port"}));
  set_handler(*show_command, session, [&session, file] { return show_settings(session, *file); });

  CLI::App* reference_command = add_command(
      *group, "reference", "Print the settings reference as Markdown; -o json also describes the advanced settings");
  reference_command->footer(
      format_examples({"config-center node settings reference", "config-center node settings reference -o json"}));
  set_handler(*reference_command, session, [&session] { return print_settings_reference(session); });
}

}  // namespace cc::cli
