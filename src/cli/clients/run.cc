#include <algorithm>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "agent/hook.h"
#include "agent/program_runner.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/clients/agent_options.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/short_address.h"

namespace cc::cli {
namespace {

struct RunOptions {
  agent::ChildProcessSettings program;
  AgentOptions agent;
  std::optional<std::string> first_word;  // The application, or else the start of the command.
  bool restart = false;
  std::string signal, stop_signal, stop_timeout, splay;
};

Result<> parse_signal_option(const std::string& text, int& out) {
  if (text.empty()) return {};
  TRY(out, or_usage_error(agent::parse_signal(text)));
  return {};
}

Result<> parse_duration_into(const std::string& text, std::chrono::milliseconds& out) {
  if (text.empty()) return {};
  TRY(out, or_usage_error(parse_duration(text)));
  return {};
}

// The parser does not say which words followed --. Without it, the first word is the application unless --from is used.
Result<> take_application(const Session& session, RunOptions& options) {
  agent::ChildProcessSettings& program = options.program;
  const auto dashes = std::ranges::find(session.args, "--");
  const bool is_application = dashes == session.args.end()
                                  ? program.selectors.empty()
                                  : std::cmp_less_equal(session.args.end() - dashes - 1, program.command.size());
  if (options.first_word && is_application) {
    const std::string name = expand_short_address(*options.first_word);
    TRY(const AddressFilter scope, parse_address_filter(name));
    if (!scope.name_prefix.empty()) return usage_error(tr("{0} is a config; to run with it: --from {0}", name));
    if (scope.application.empty()) {
      return usage_error(
          tr("{} is not an application. Use environment/application or environment/application/cluster", name));
    }
    const std::string selector = fmt::format("{}/{}/{}", scope.environment, scope.application,
                                             scope.cluster.empty() ? "default" : scope.cluster);
    TRYV(or_usage_error(agent::validate_selector(selector + '/')));
    program.selectors.insert(program.selectors.begin(), selector);
  } else if (options.first_word) {
    program.command.insert(program.command.begin(), *options.first_word);
  }
  if (program.selectors.empty() || program.command.empty())
    return usage_error(tr("specify an application and a command, as in: config-center run dev/shop -- ./shop"));
  return {};
}

Result<int> run_with_configs(Session& session, RunOptions& options) {
  agent::ChildProcessSettings& program = options.program;
  for (const std::string& name : program.selectors)
    TRYV(or_usage_error(agent::validate_selector(name)));
  TRYV(take_application(session, options));
  if (options.restart) program.change_mode = agent::ConfigChangeMode::restart;
  if (!options.signal.empty()) program.change_mode = agent::ConfigChangeMode::signal;
  TRYV(parse_signal_option(options.signal, program.change_signal));
  TRYV(parse_signal_option(options.stop_signal, program.stop_signal));
  TRYV(parse_duration_into(options.stop_timeout, program.stop_timeout));
  TRYV(parse_duration_into(options.splay, program.splay));
  TRYV(apply_agent_options(options.agent, program.start_timeout, program.probe_urls));
  TRY(agent::ServerPoolOptions pool_options, make_server_pool_options(session, options.agent, program.start_timeout));
  const agent::DiskCache cache = make_config_cache(options.agent, pool_options, program.selectors);
  agent::ServerPool servers(std::move(pool_options));
  return agent::supervise_child_process(program, servers, cache);
}

}  // namespace

void add_run_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<RunOptions>();
  CLI::App* command = add_command(root, "run", "Start a program with configs as environment variables");
  command
      ->add_option("application", options->first_word,
                   "environment/application[/cluster]: its configs and the shared ones, merged as by get --merged")
      ->type_name("ENV/APP");
  command
      ->add_option("--from", options->program.selectors,
                   "Config, or prefix that ends in '/'; may be repeated: later configs take precedence")
      ->allow_extra_args(false)
      ->type_name("CONFIG|PREFIX/");
  command->add_option("command", options->program.command, "The program and its arguments, after --")
      ->type_name("COMMAND");
  command->add_option("--variable-prefix", options->program.variable_prefix, "Prefix for variable names")
      ->type_name("TEXT");
  command
      ->add_option_function<std::string>(
          "--variable-style",
          [options](const std::string& text) {
            options->program.key_options.variable_style = agent::parse_env_name_style(text).value();
          },
          "How to name db.maxSize. spring (default): DB_MAXSIZE; dotnet: db__maxSize; unchanged: db.maxSize")
      ->check(one_of({"spring", "dotnet", "unchanged"}))
      ->type_name("STYLE");
  command->add_flag("--keep-placeholders", options->program.key_options.keep_placeholders,
                    "Leave placeholders for the program to resolve; default: resolve them as Spring Boot does");
  command->add_flag("--override", options->program.override_existing_env,
                    "Replace variables that are already set; default: keep them");
  command
      ->add_option("--allow-variable", options->program.key_options.allowed_variables,
                   "Let configs set this variable although it can load code, such as NODE_OPTIONS; may be repeated")
      ->allow_extra_args(false)
      ->type_name("NAME");
  command
      ->add_option("--profile", options->program.profiles,
                   "Spring profile; selects the configs under a prefix and the documents within them")
      ->allow_extra_args(false)
      ->type_name("NAME");
  CLI::Option* restart =
      command->add_flag("--restart", options->restart, "Restart the program when its variables change");
  command->add_option("--signal", options->signal, "Send this signal instead: HUP, USR1")
      ->type_name("SIGNAL")
      ->excludes(restart);
  command
      ->add_option("--splay", options->splay,
                   "Apply a change after a random delay of up to this long (default: immediately)")
      ->type_name("DURATION");
  command
      ->add_option("--stop-signal", options->stop_signal,
                   "Signal that stops the program before a restart (default: TERM)")
      ->type_name("SIGNAL");
  command
      ->add_option("--stop-timeout", options->stop_timeout,
                   "Kill the program if it has not exited after this time (default: 30s)")
      ->type_name("DURATION");
  add_agent_options(*command, options->agent);
  command->footer(
      "\nThe key server.max-threads becomes SERVER_MAXTHREADS, hosts[0].name becomes HOSTS_0_NAME.\n"
      "Exit status: the program's own; 128 + N if it was killed by signal N; 127 if it was not found.\n" +
      format_examples({
          "config-center run prod/shop -- java -jar shop.jar",
          "config-center run prod/shop --restart --splay 10s -- ./shop --port 80",
          "config-center run --from dev/shop/shop.properties -- env",
      }));
  set_handler(*command, session, [&session, options] { return run_with_configs(session, *options); });
}

}  // namespace cc::cli
