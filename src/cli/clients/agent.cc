#include "agent/agent.h"

#include <unistd.h>

#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/log.h"
#include "cli/clients/agent_options.h"
#include "cli/commands.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

constexpr Logger kAgentLog{"agent"};

struct FileAgentOptions {
  AgentOptions agent;
  std::string config;
  std::vector<std::string> files;  // CONFIG=PATH
  std::string mode, check, command, confirm, signal, process, url;
  std::string ready_file, probe_file;
  bool once = false;
};

// What the options say for each --file.
Result<agent::FileSettings> common_file_settings(const FileAgentOptions& options) {
  agent::FileSettings file;
  if (!options.mode.empty()) {
    TRY(file.permissions.mode, agent::parse_file_mode(options.mode));
  }
  if (!options.check.empty()) file.check_hook.command = agent::make_shell_argv(options.check);
  if (!options.command.empty()) file.on_change.command = agent::make_shell_argv(options.command);
  if (!options.confirm.empty()) file.confirm_hook.command = agent::make_shell_argv(options.confirm);
  if (!options.signal.empty()) {
    TRY(file.on_change.signal, agent::parse_signal(options.signal));
  }
  file.on_change.process_name = options.process;
  file.on_change.url = options.url;
  return file;
}

Result<agent::AgentSettings> settings_from_options(const FileAgentOptions& options) {
  TRY(const agent::FileSettings common, or_usage_error(common_file_settings(options)));
  agent::AgentSettings settings;
  for (const std::string& spec : options.files) {
    const std::size_t equals = spec.find('=');
    if (equals == std::string::npos) {
      return usage_error(tr("\"{}\" is not CONFIG=PATH, for example dev/shop/nginx.conf=/etc/nginx/nginx.conf", spec));
    }
    agent::FileSettings& file = settings.files.emplace_back(common);
    file.selectors = {spec.substr(0, equals)};
    file.path = std::filesystem::absolute(spec.substr(equals + 1));
    TRYV(or_usage_error(validate_file_settings(file)));
    TRYV(or_usage_error(validate_last_file_path(settings.files)));
  }
  return settings;
}

Result<agent::AgentSettings> load_agent_settings(const FileAgentOptions& options) {
  if (options.config.empty()) return settings_from_options(options);
  TRY(const std::string text, read_file(options.config));
  return or_usage_error(agent::parse_agent_settings(text, options.config));
}

struct PreparedAgent {
  agent::AgentSettings settings;
  agent::ServerPoolOptions servers;
  agent::DiskCache cache;
};

Result<PreparedAgent> prepare_agent(Session& session, const FileAgentOptions& options) {
  TRY(agent::AgentSettings settings, load_agent_settings(options));
  if (!options.ready_file.empty()) settings.ready_file = options.ready_file;
  AgentOptions shared = options.agent;
  TRYV(apply_agent_options(shared, settings.start_timeout, settings.probe_urls));
  // Options and environment variables override the file, as in other commands. An empty variable is not set.
  const auto is_set = [](const char* variable) { return !getenv_or_empty(variable).empty(); };
  const auto apply_default = [&](std::string& option, const char* variable, const std::string& file_value) {
    if (option.empty() && !is_set(variable)) option = file_value;
  };
  apply_default(shared.cache_dir, "CONFIG_CENTER_COPIES", settings.cache_dir);
  if (!is_set("CONFIG_CENTER_TOKEN_FILE")) apply_default(shared.token_file, "CONFIG_CENTER_TOKEN", settings.token_file);
  apply_default(session.server_option, "CONFIG_CENTER_SERVER", fmt::format("{}", fmt::join(settings.servers, ",")));
  apply_default(session.tls_file_options.ca_file, "CONFIG_CENTER_CA_FILE", settings.ca_file);
  apply_default(session.tls_file_options.cert_file, "CONFIG_CENTER_CERT_FILE", settings.cert_file);
  apply_default(session.tls_file_options.key_file, "CONFIG_CENTER_CERT_KEY_FILE", settings.key_file);
  TRY(agent::ServerPoolOptions servers, make_server_pool_options(session, shared, settings.start_timeout));
  agent::DiskCache cache = make_config_cache(shared, servers, settings.all_config_selectors());
  return PreparedAgent{.settings = std::move(settings), .servers = std::move(servers), .cache = std::move(cache)};
}

// Clears the recorded signal, so that the descriptor becomes readable only after the next one.
void drain_signal(DeferredSignals& signals) {
  signals.clear();
  char byte = 0;
  while (::read(signals.wakeup_fd(), &byte, 1) > 0) {
  }
}

void log_reload_failure(const Error& reason) {
  kAgentLog.error("cannot use the new settings; keeping the old ones", {{"reason", reason}});
}

Result<int> run_file_agent(Session& session, const FileAgentOptions& options) {
  const std::string original_server = session.server_option;
  const TlsFiles original_tls = session.tls_file_options;
  TRY(PreparedAgent prepared, prepare_agent(session, options));
  std::optional<PreparedAgent> previous;  // the settings before the last reload
  DeferredSignals signals;
  for (;;) {
    agent::ServerPool servers(prepared.servers);
    auto all_synced = agent::run_agent(prepared.settings, servers, prepared.cache, options.once, signals.wakeup_fd(),
                                       [] { return DeferredSignals::pending_signal() != SIGHUP; });
    const int signal = DeferredSignals::pending_signal();
    if (!all_synced) {  // for example, the access key may not read one of the configs
      if (!previous) return fail(std::move(all_synced).error());
      log_reload_failure(all_synced.error());
      prepared = *std::exchange(previous, std::nullopt);
      continue;
    }
    if (options.once) return *all_synced ? 0 : 1;
    drain_signal(signals);
    if (signal != SIGHUP) return 0;
    session.server_option = original_server;
    session.tls_file_options = original_tls;
    auto next = prepare_agent(session, options);
    if (next) {
      kAgentLog.info("settings reloaded");
      previous = std::exchange(prepared, *std::move(next));
    } else {
      log_reload_failure(next.error());
    }
  }
}

}  // namespace

void add_agent_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<FileAgentOptions>();
  CLI::App* command = add_command(root, "agent", "Keep files in sync with configs, and notify programs of changes");
  CLI::Option* config =
      command->add_option("--config", options->config, "YAML file with the files to update: docs/users/agent.md")
          ->type_name("FILE");
  command->add_option("--file", options->files, "Write this config to this file, instead of --config; may be repeated")
      ->allow_extra_args(false)
      ->excludes(config)
      ->type_name("CONFIG=PATH");
  command
      ->add_option("--check", options->check,
                   "With --file: a check, run with sh before the file is replaced. $CONFIG_CENTER_FILE is the new "
                   "content. If it fails, the file is not replaced")
      ->excludes(config)
      ->type_name("COMMAND");
  command->add_option("--command", options->command, "With --file: a command to run once with sh after files change")
      ->excludes(config)
      ->type_name("COMMAND");
  command
      ->add_option("--confirm", options->confirm,
                   "With --file: a command that succeeds once the program uses the new file. If it keeps failing, the "
                   "old file is restored")
      ->excludes(config)
      ->type_name("COMMAND");
  command->add_option("--mode", options->mode, "With --file: the file mode, such as 0640")
      ->excludes(config)
      ->type_name("MODE");
  CLI::Option* process =
      command->add_option("--process", options->process, "With --signal: the process name")->type_name("NAME");
  CLI::Option* signal =
      command->add_option("--signal", options->signal, "With --file: a signal to send to --process after files change")
          ->excludes(config)
          ->needs(process)
          ->type_name("SIGNAL");
  process->needs(signal);
  command->add_option("--url", options->url, "With --file: send a POST request to this URL after files change")
      ->excludes(config)
      ->type_name("URL");
  command
      ->add_option("--ready-file", options->ready_file,
                   "Create this file when all files are written. Until it exists, no program is notified")
      ->type_name("FILE");
  command
      ->add_option("--is-ready", options->probe_file,
                   "Only check whether this ready file exists, for a startup probe; exit status 1 if not")
      ->excludes(config)
      ->type_name("FILE");
  command->add_flag("--once", options->once, "Exit after one update; exit status 1 if a file is not up to date");
  add_agent_options(*command, options->agent);
  command->footer(format_examples({
      "config-center agent --config /etc/config-center/agent.yaml",
      "config-center agent --file prod/shop/nginx.conf=/etc/nginx/nginx.conf --check 'nginx -t -c "
      "$CONFIG_CENTER_FILE' --command 'nginx -s reload'",
      "config-center agent --once --file dev/shop/application.yaml=application.yaml",
  }));
  set_handler(*command, session, [&session, options]() -> Result<int> {
    if (!options->probe_file.empty()) {
      if (agent::ready_file_exists(options->probe_file)) return 0;
      return fail(Code::unavailable, tr("not ready: {} does not exist yet; see the agent's log", options->probe_file));
    }
    if (options->config.empty() && options->files.empty())
      return usage_error(tr("specify the files to update: --config FILE, or --file CONFIG=PATH"));
    return run_file_agent(session, *options);
  });
}

}  // namespace cc::cli
