#include "client/agent/agent.h"

#include <unistd.h>

#include <cstdlib>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/log.h"
#include "base/text/text.h"
#include "cli/clients/agent_options.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/signals.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

constexpr Logger kAgentLog{"agent"};

struct FileAgentOptions {
  AgentOptions agent;
  std::string config;
  std::vector<std::string> files;  // CONFIG=PATH
  std::string mode, check, command, signal, process, url;
  std::string ready_file, is_ready;
  bool once = false;
};

// What the options say for each --file.
Result<agent::FileSettings> common_file_settings(const FileAgentOptions& options) {
  agent::FileSettings file;
  if (!options.mode.empty()) {
    TRY(file.access.mode, agent::parse_mode(options.mode));
  }
  if (!options.check.empty()) file.check.command = agent::shell_command(options.check);
  if (!options.command.empty()) file.on_change.command = agent::shell_command(options.command);
  if (!options.signal.empty()) {
    TRY(file.on_change.signal, agent::parse_signal(options.signal));
  }
  file.on_change.process = options.process;
  file.on_change.url = options.url;
  return file;
}

Result<agent::AgentSettings> settings_of_options(const FileAgentOptions& options) {
  const auto common = common_file_settings(options);
  if (!common) return wrong_usage(common.error());
  agent::AgentSettings settings;
  for (const std::string& each : options.files) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos) {
      return wrong_usage(
          translated("\"{}\" is not CONFIG=PATH, for example dev/shop/default/nginx.conf=/etc/nginx/nginx.conf", each));
    }
    agent::FileSettings& file = settings.files.emplace_back(*common);
    file.configs = {each.substr(0, equals)};
    file.path = std::filesystem::absolute(each.substr(equals + 1));
    if (auto right = check_file(file); !right) return wrong_usage(std::move(right).error());
    if (auto right = check_last_path(settings.files); !right) return wrong_usage(std::move(right).error());
  }
  return settings;
}

Result<agent::AgentSettings> agent_settings(const FileAgentOptions& options) {
  if (options.config.empty()) return settings_of_options(options);
  TRY(const std::string text, read_file(options.config));
  auto settings = agent::parse_agent_settings(text, options.config);
  if (!settings) return wrong_usage(std::move(settings).error());
  return settings;
}

struct PreparedAgent {
  agent::AgentSettings settings;
  agent::ServerOptions servers;
  agent::LastCopy copy;
};

Result<PreparedAgent> prepare_agent(Session& session, const FileAgentOptions& options) {
  TRY(agent::AgentSettings settings, agent_settings(options));
  if (!options.ready_file.empty()) settings.ready_file = options.ready_file;
  AgentOptions shared = options.agent;
  TRYV(use_agent_options(shared, settings.start_timeout));
  // Options and environment variables override the file, as in other commands. An empty variable is not set.
  const auto is_set = [](const char* variable) {
    const char* const value = std::getenv(variable);
    return value != nullptr && *value != '\0';
  };
  const auto use = [&](std::string& option, const char* variable, const std::string& of_file) {
    if (option.empty() && !is_set(variable)) option = of_file;
  };
  use(shared.copies, "CONFIG_CENTER_COPIES", settings.copies);
  if (!is_set("CONFIG_CENTER_TOKEN_FILE")) use(shared.token_file, "CONFIG_CENTER_TOKEN", settings.token_file);
  use(session.server_option, "CONFIG_CENTER_SERVER", fmt::format("{}", fmt::join(settings.servers, ",")));
  use(session.tls_option.ca, "CONFIG_CENTER_CA_FILE", settings.ca_file);
  use(session.tls_option.certificate, "CONFIG_CENTER_CERT_FILE", settings.cert_file);
  use(session.tls_option.key, "CONFIG_CENTER_CERT_KEY_FILE", settings.key_file);
  TRY(agent::ServerOptions servers, server_options(session, shared, settings.start_timeout));
  agent::LastCopy copy = last_copy(shared, servers, settings.all_configs());
  return PreparedAgent{.settings = std::move(settings), .servers = std::move(servers), .copy = std::move(copy)};
}

// Clears the recorded signal, so that the descriptor becomes readable only after the next one.
void forget_signal(DeferredSignals& signals) {
  signals.forget();
  char byte = 0;
  while (::read(signals.readable_when_noted(), &byte, 1) > 0) {
  }
}

void keep_old_settings(const Error& reason) {
  kAgentLog.error("cannot use the new settings; keeping the old ones", {{"reason", reason}});
}

Result<int> keep_files(Session& session, const FileAgentOptions& options) {
  const std::string given_server = session.server_option;
  const TlsFiles given_tls = session.tls_option;
  TRY(PreparedAgent prepared, prepare_agent(session, options));
  std::optional<PreparedAgent> before;  // the settings before the last reload
  DeferredSignals signals;
  for (;;) {
    agent::ServerPool servers(prepared.servers);
    auto all_good =
        agent::run_agent(prepared.settings, servers, prepared.copy, options.once, signals.readable_when_noted());
    const int signal = DeferredSignals::noted();
    if (!all_good) {  // for example, the access key may not read one of the configs
      if (!before) return fail(std::move(all_good).error());
      keep_old_settings(all_good.error());
      prepared = *std::exchange(before, std::nullopt);
      continue;
    }
    if (options.once) return *all_good ? 0 : 1;
    forget_signal(signals);
    if (signal != SIGHUP) return 0;
    session.server_option = given_server;
    session.tls_option = given_tls;
    auto next = prepare_agent(session, options);
    if (next) {
      kAgentLog.info("settings reloaded");
      before = std::exchange(prepared, *std::move(next));
    } else {
      keep_old_settings(next.error());
    }
  }
}

}  // namespace

void add_agent(CLI::App& root, Session& session) {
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
      ->add_option("--is-ready", options->is_ready,
                   "Only check whether this ready file exists, for a startup probe; exit status 1 if not")
      ->excludes(config)
      ->type_name("FILE");
  command->add_flag("--once", options->once, "Exit after one update; exit status 1 if a file is not up to date");
  add_agent_options(*command, options->agent);
  command->footer(examples({
      "config-center agent --config /etc/config-center/agent.yaml",
      "config-center agent --file prod/shop/default/nginx.conf=/etc/nginx/nginx.conf --check 'nginx -t -c "
      "$CONFIG_CENTER_FILE' --command 'nginx -s reload'",
      "config-center agent --once --file dev/shop/default/application.yaml=application.yaml",
  }));
  on_run(*command, session, [&session, options]() -> Result<int> {
    if (!options->is_ready.empty()) {
      if (agent::is_ready(options->is_ready)) return 0;
      return fail(Code::unavailable,
                  translated("not ready: {} does not exist yet; see the agent's log", options->is_ready));
    }
    if (options->config.empty() && options->files.empty())
      return wrong_usage(translated("specify the files to update: --config FILE, or --file CONFIG=PATH"));
    return keep_files(session, *options);
  });
}

}  // namespace cc::cli
