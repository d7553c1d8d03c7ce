#include <cstdint>
#include <cstdio>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/clock.h"
#include "cli/administration/rule_options.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "cli/yaml.h"
#include "contract/places/environments.h"
#include "model/environment_colors.h"

namespace cc::cli {
namespace {

struct EnvOptions {
  EnvironmentChange change;  // with the options that need no conversion
  bool production = false, no_production = false;
  std::vector<std::string> refuse_warnings, exempt;
  std::string from;
  ChangeRuleOptions rules;
};

Result<EnvironmentChange> environment_change(const EnvOptions& options) {
  EnvironmentChange change = options.change;
  if (change.color == "none") change.color = "";
  if (options.production || options.no_production) change.production = options.production;
  if (!options.refuse_warnings.empty()) change.refuse_warnings = options.refuse_warnings;
  if (options.refuse_warnings == std::vector<std::string>{"none"}) change.refuse_warnings.emplace();
  if (!options.exempt.empty()) change.exempt = options.exempt;
  if (options.exempt == std::vector<std::string>{"none"}) change.exempt.emplace();
  return with_rules(std::move(change), options.rules);
}

// Current and future freeze times, written as for --freeze.
std::string freeze_times_text(const std::vector<Freeze>& freezes, Wall now) {
  std::vector<std::string> times;
  for (const Freeze& each : freezes) {
    if (each.weekly) {
      times.push_back(to_string(*each.weekly) + " " + each.weekly->zone);
    } else if (each.until > now) {
      times.push_back(time_text(each.from) + "/" + time_text(each.until));
    }
  }
  return list_text(times);
}

Result<> list_environments(Session& session) {
  TRY(const auto items, session.list(contract::kListEnvironments));
  return session.print_list(
      items,
      columns({"NAME", "ORDER", "COLOR", "PRODUCTION", "APPROVALS", "REQUIRED STEPS", "FREEZE TIMES", "DESCRIPTION"}),
      [](const Environment& each) {
        return cells(each.name, cell_if_set(each.order), each.color, each.production, cell_if_set(each.approvals),
                     each.steps ? to_string(*each.steps) : std::string(),
                     freeze_times_text(each.freezes, SystemClock().wall()), each.description);
      },
      translated("no environments; to add one: config-center env add NAME"));
}

Result<> show_environment(Session& session, const std::string& name) {
  TRY(const auto item, session.call(contract::kReadEnvironment, {name}));
  return session.print(item.json, [&] { return to_yaml(item.json); });
}

std::string copy_text(const contract::CopiedEnvironment& copy, const std::string& from) {
  std::string text;
  for (const std::string& key : copy.configs)
    text += key + "\n";
  for (const std::string& key : copy.with_gray_releases)
    text += translated("warning: the gray releases of {} are not copied", key) + "\n";
  if (copy.configs.empty()) return text;
  return text + translated("warning: the copies keep the addresses and passwords from {}", from) + "\n";
}

Result<> copy_environment(Session& session, const std::string& from, const EnvironmentChange& created) {
  const std::string what = translated("add the environment \"{}\" as a copy of {}", created.name, from);
  contract::EnvironmentToCopy wanted{.created = created, .from = from};
  if (session.dry_run || !session.yes) {
    TRY(const auto preview,
        session.call(contract::kCopyEnvironment, {.created = created, .from = from, .dry_run = true}));
    if (session.dry_run) {
      return session.print(
          preview.json, [&] { return copy_text(preview, from) + translated("would {}; nothing was changed\n", what); });
    }
    fmt::print(stderr, "{}", copy_text(preview, from));
    TRYV(session.confirm(what));
    wanted.previewed = preview.revision;
  }
  TRY(const auto copy, session.call(contract::kCopyEnvironment, wanted));
  return session.print(copy.json, [&] {
    return (wanted.previewed ? "" : copy_text(copy, from)) +
           translated("added the environment {} as a copy of {}, revision {}\n", created.name, from, copy.revision);
  });
}

Result<> add_environment(Session& session, const EnvOptions& options) {
  const std::string& name = options.change.name;
  TRY(const auto there, session.find(contract::kReadEnvironment, {name}));
  if (there) {
    return fail(Code::already_exists,
                translated("the environment \"{0}\" already exists; to change it: config-center env set {0}", name));
  }
  TRY(const EnvironmentChange change, environment_change(options));
  if (!options.from.empty()) return copy_environment(session, options.from, change);
  return session.change(contract::kPutEnvironment, change, translated("add the environment \"{}\"", name),
                        translated("added the environment {}\n", name));
}

Result<> set_environment(Session& session, const EnvOptions& options) {
  TRY(const EnvironmentChange change, environment_change(options));
  if (contract::to_json(change).as_object().empty()) {
    return wrong_usage(
        translated("no changes: specify --description, --order, --color, --production, --refuse-warnings, --approvals, "
                   "--freeze, --steps or --exempt"));
  }
  TRY(const auto before, session.call(contract::kReadEnvironment, {change.name}));
  TRYV(confirm_weaker_rules(session, before, change));
  return session.change(contract::kPutEnvironment, change, translated("change the environment \"{}\"", change.name),
                        translated("changed the environment {}\n", change.name));
}

Result<> remove_environment(Session& session, const std::string& name) {
  const std::string what = translated("delete the environment \"{}\"", name);
  TRYV(session.confirm(what));
  return session.change(contract::kDeleteEnvironment, {name}, what, translated("deleted the environment {}\n", name));
}

void add_look(CLI::App& command, EnvOptions& options) {
  std::vector<std::string> colors(kEnvironmentColors.begin(), kEnvironmentColors.end());
  colors.emplace_back("none");
  command.add_option("--description", options.change.description, "Description of the environment")->type_name("TEXT");
  command.add_option("--order", options.change.order, "Position in lists, starting at 1; 0: last")
      ->type_name("N")
      ->check(between(0, 1'000'000));
  command.add_option("--color", options.change.color, fmt::format("In the console: {}", fmt::join(colors, ", ")))
      ->type_name("NAME")
      ->check(one_of(colors));
  command.add_flag("--production", options.production, "Highlight as a production environment in the console");
  command
      .add_option("--refuse-warnings", options.refuse_warnings,
                  "Reject content that parsers read differently: all, none, or rule codes from lint")
      ->type_name("CODE,...")
      ->delimiter(',');
  add_rule_options(command, options.rules);
  command
      .add_option("--exempt", options.exempt,
                  "Application whose writes through the Consul, Nacos and Apollo APIs skip the steps, or none; may be "
                  "repeated, and replaces the list")
      ->type_name("APP")
      ->allow_extra_args(false);
}

}  // namespace

void add_env(CLI::App& root, Session& session) {
  auto options = std::make_shared<EnvOptions>();
  CLI::App* group = add_command(root, "env", "Manage environments and their rules")->require_subcommand(1);
  group->footer(examples({"config-center env list", "config-center env add qa --description \"quality assurance\""}));
  const auto named = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command->add_option("name", options->change.name, "Environment name")->required()->type_name("ENV");
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List environments");
  command->footer(examples({"config-center env list"}));
  on_run(*command, session, [&session] { return list_environments(session); });

  command = named("show", "Show one environment");
  command->footer(examples({"config-center env show prod"}));
  on_run(*command, session, [&session, options] { return show_environment(session, options->change.name); });

  command = named("add", "Add an environment");
  command->add_option("--from", options->from, "Copy all published configs of this environment")->type_name("ENV");
  add_look(*command, *options);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center env add qa --description \"quality assurance\"",
                            "config-center env add live --production --color purple --order 4",
                            "config-center env add load-test --from staging --dry-run"}));
  on_run(*command, session, [&session, options] { return add_environment(session, *options); });

  command = named("set", "Change an environment's settings");
  add_look(*command, *options);
  command->add_flag("--no-production", options->no_production, "Do not mark as production")->excludes("--production");
  add_no_freezes(*command, options->rules);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center env set qa --description \"acceptance\"",
                            "config-center env set prod --refuse-warnings all",
                            "config-center env set prod --approvals 1", "config-center env set prod --steps default",
                            "config-center env set prod --freeze '2026-12-24T18:00/2026-12-27T08:00 Christmas'",
                            "config-center env set prod --freeze 'Fri 16:00-Mon 08:00 Europe/Berlin'"}));
  on_run(*command, session, [&session, options] { return set_environment(session, *options); });

  command = named("delete", "Delete an environment that has no configs");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center env delete qa --yes"}));
  on_run(*command, session, [&session, options] { return remove_environment(session, options->change.name); });

  add_env_keys(*group, session);
}

}  // namespace cc::cli
