#include <algorithm>

#include <CLI/CLI.hpp>

#include "cli/administration/application_names.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "contract/configs/environment_keys.h"

namespace cc::cli {
namespace {

struct EnvKeysOptions {
  std::vector<std::string> patterns;
  std::string application;
};

Result<> print_environment_keys(Session& session, const client::Received<contract::AllEnvironmentKeys>& keys) {
  return session.print(keys.json, [&] {
    const ApplicationNames names(session);
    Table table(columns({"APPLICATION", "KEY"}));
    for (const std::string& pattern : keys.patterns)
      table.add({translated("(all)"), pattern});
    for (const EnvironmentKeys& each : keys.applications) {
      for (const std::string& pattern : each.patterns)
        table.add({names.marked(each.application), pattern});
    }
    return (table.rows() == 0 ? "" : table_text(table)) +
           translated("addresses, credentials and secrets are recognized without patterns\n");
  });
}

Result<> list_environment_keys(Session& session) {
  TRY(const auto keys, session.call(contract::kReadEnvironmentKeys));
  return print_environment_keys(session, keys);
}

// nullopt restores the defaults.
Result<> put_environment_keys(Session& session, const EnvKeysOptions& options,
                              std::optional<std::vector<std::string>> patterns) {
  const contract::EnvironmentKeysChange change{options.application, std::move(patterns)};
  if (session.dry_run) {
    return session.print_checked(client::request_of(contract::kPutEnvironmentKeys, change),
                                 options.application.empty()
                                     ? translated("change the environment-specific keys for all applications")
                                     : translated("change the environment-specific keys for {}", options.application));
  }
  TRY(const auto keys, session.call(contract::kPutEnvironmentKeys, change));
  return print_environment_keys(session, keys);
}

// The patterns for all applications, or those of one application.
Result<std::vector<std::string>> current_patterns(Session& session, const EnvKeysOptions& options) {
  TRY(const auto keys, session.call(contract::kReadEnvironmentKeys));
  if (options.application.empty()) return keys.patterns;
  const auto own = std::ranges::find(keys.applications, options.application, &EnvironmentKeys::application);
  return own != keys.applications.end() ? own->patterns : std::vector<std::string>();
}

Result<> add_patterns(Session& session, const EnvKeysOptions& options) {
  TRY(std::vector<std::string> patterns, current_patterns(session, options));
  for (const std::string& each : options.patterns) {
    std::erase(patterns, each);  // the last matching pattern has priority
    patterns.push_back(each);
  }
  warn_of_unknown_application(session, options.application);
  return put_environment_keys(session, options, std::move(patterns));
}

Result<> remove_patterns(Session& session, const EnvKeysOptions& options) {
  TRY(std::vector<std::string> patterns, current_patterns(session, options));
  for (const std::string& each : options.patterns) {
    if (std::erase(patterns, each) == 0) {
      return fail(Code::not_found, translated("pattern {} not found. To list all patterns: config-center env keys "
                                              "list. To exclude a matching key, add '!KEY'",
                                              each));
    }
  }
  return put_environment_keys(session, options, std::move(patterns));
}

}  // namespace

void add_env_keys(CLI::App& env, Session& session) {
  auto options = std::make_shared<EnvKeysOptions>();
  CLI::App* group = add_command(env, "keys", "Manage environment-specific keys, which promote does not change")
                        ->require_subcommand(1);
  group->footer(examples({"config-center env keys list", "config-center env keys add '*.region' --app shop"}));
  const auto changing = [&](const std::string& name, const std::string& meaning, bool has_patterns) {
    CLI::App* command = add_command(*group, name, meaning);
    if (has_patterns) {
      command->add_option("pattern", options->patterns, "Keys such as spring.datasource.url or '*.password'")
          ->required()
          ->type_name("PATTERN");
    }
    command->add_option("--app", options->application, "Only for this application; default: all applications")
        ->type_name("APP");
    add_dry_run(*command, session);
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List global and per-application patterns");
  command->footer(examples({"config-center env keys list"}));
  on_run(*command, session, [&session] { return list_environment_keys(session); });

  command = changing("add", "Add patterns; the last matching pattern wins, and ! excludes keys", true);
  command->footer(examples({"config-center env keys add '*.region' spring.datasource.hikari.maximum-pool-size",
                            "config-center env keys add '!docs.url' --app shop"}));
  on_run(*command, session, [&session, options] { return add_patterns(session, *options); });

  command = changing("delete", "Remove patterns", true);
  command->footer(examples({"config-center env keys delete '*.region'"}));
  on_run(*command, session, [&session, options] { return remove_patterns(session, *options); });

  command = changing("reset", "Restore the default patterns; for an application, remove its patterns", false);
  command->footer(examples({"config-center env keys reset", "config-center env keys reset --app shop"}));
  on_run(*command, session, [&session, options] { return put_environment_keys(session, *options, std::nullopt); });
}

}  // namespace cc::cli
