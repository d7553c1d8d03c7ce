#include <algorithm>

#include <CLI/CLI.hpp>

#include "cli/administration/application_name_formatter.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "contract/configs/environment_keys.h"

namespace cc::cli {
namespace {

struct EnvKeysOptions {
  std::vector<std::string> patterns;
  std::string application;
};

Result<> print_environment_keys(Session& session,
                                const api_client::ParsedResponse<contract::EnvironmentKeyPatternsResponse>& keys) {
  return session.print(keys.json, [&] {
    const ApplicationNameFormatter names(session);
    TextTable table(translate_table_headers({"APPLICATION", "KEY"}));
    for (const std::string& pattern : keys.patterns)
      table.add_row({tr("(all)"), pattern});
    for (const EnvironmentSpecificKeyPatterns& entry : keys.applications) {
      for (const std::string& pattern : entry.patterns)
        table.add_row({names.display_name(entry.application), pattern});
    }
    return (table.row_count() == 0 ? "" : render_table(table)) +
           tr("addresses, credentials and secrets are recognized without patterns\n");
  });
}

Result<> list_environment_keys(Session& session) {
  TRY(const auto keys, session.call(contract::kReadEnvironmentKeyPatterns));
  return print_environment_keys(session, keys);
}

Result<> put_environment_keys(Session& session, const contract::PutEnvironmentKeyPatternsRequest& change) {
  if (session.dry_run) {
    return session.validate_and_print_dry_run(
        contract::kPutEnvironmentKeyPatterns, change,
        change.application.empty() ? tr("would change the environment-specific keys for all applications")
                                   : tr("would change the environment-specific keys for {}", change.application));
  }
  TRY(const auto keys, session.call(contract::kPutEnvironmentKeyPatterns, change));
  return print_environment_keys(session, keys);
}

// The patterns for all applications, or those of one application.
Result<std::vector<std::string>> fetch_patterns(Session& session, const EnvKeysOptions& options) {
  TRY(const auto keys, session.call(contract::kReadEnvironmentKeyPatterns));
  if (options.application.empty()) return keys.patterns;
  const auto it =
      std::ranges::find(keys.applications, options.application, &EnvironmentSpecificKeyPatterns::application);
  return it != keys.applications.end() ? it->patterns : std::vector<std::string>();
}

Result<> add_patterns(Session& session, const EnvKeysOptions& options) {
  warn_if_unknown_application(session, options.application);
  return put_environment_keys(session, {.application = options.application, .added = options.patterns});
}

Result<> remove_patterns(Session& session, const EnvKeysOptions& options) {
  TRY(std::vector<std::string> patterns, fetch_patterns(session, options));
  for (const std::string& pattern : options.patterns) {
    if (std::erase(patterns, pattern) == 0) {
      return fail(Code::not_found, tr("pattern {} not found. To list all patterns: config-center env keys "
                                      "list. To exclude a matching key, add '!KEY'",
                                      pattern));
    }
  }
  return put_environment_keys(session, {.application = options.application, .removed = options.patterns});
}

}  // namespace

void add_env_keys_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<EnvKeysOptions>();
  CLI::App* group =
      add_command_group(parent, "keys", "Manage environment-specific keys, which promote does not change");
  group->footer(format_examples({"config-center env keys list", "config-center env keys add '*.region' --app shop"}));
  const auto add_write_command = [&](const std::string& name, const std::string& description, bool has_patterns) {
    CLI::App* command = add_command(*group, name, description);
    if (has_patterns) {
      command->add_option("pattern", options->patterns, "Keys such as spring.datasource.url or '*.password'")
          ->required()
          ->type_name("PATTERN");
    }
    command->add_option("--app", options->application, "Only for this application; default: all applications")
        ->type_name("APP");
    add_dry_run_flag(*command, session);
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List global and per-application patterns");
  command->footer(format_examples({"config-center env keys list"}));
  set_handler(*command, session, [&session] { return list_environment_keys(session); });

  command = add_write_command("add", "Add patterns; the last matching pattern wins, and ! excludes keys", true);
  command->footer(format_examples({"config-center env keys add '*.region' spring.datasource.hikari.maximum-pool-size",
                                   "config-center env keys add '!docs.url' --app shop"}));
  set_handler(*command, session, [&session, options] { return add_patterns(session, *options); });

  command = add_write_command("delete", "Remove patterns", true);
  command->footer(format_examples({"config-center env keys delete '*.region'"}));
  set_handler(*command, session, [&session, options] { return remove_patterns(session, *options); });

  command = add_write_command("reset", "Restore the default patterns; for an application, remove its patterns", false);
  command->footer(format_examples({"config-center env keys reset", "config-center env keys reset --app shop"}));
  set_handler(*command, session, [&session, options] {
    return put_environment_keys(
        session, {.application = options->application, .patterns = contract::Nullable<std::vector<std::string>>{}});
  });
}

}  // namespace cc::cli
