#include <algorithm>
#include <map>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/administration/application_names.h"
#include "cli/administration/dependents_output.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "cli/yaml.h"
#include "contract/places/applications.h"

namespace cc::cli {
namespace {

struct AppOptions {
  contract::ApplicationChange change;  // with the options that need no conversion
  std::vector<std::string> readers;
  std::vector<std::string> open_in, close_in;  // environments
  std::optional<std::string> config;           // with it, the team is that of this config
  ListOptions page;
  bool with_configs = false;
};

contract::ApplicationChange application_change(const AppOptions& options) {
  contract::ApplicationChange change = options.change;
  if (!options.readers.empty()) change.readers = options.readers;
  if (options.readers == std::vector<std::string>{"none"}) change.readers.emplace();
  if (options.config && change.team) {
    change.config_teams.emplace()[*options.config] = *change.team;
    change.team.reset();
  }
  std::map<std::string, bool> open;
  for (const std::string& environment : options.open_in)
    open[environment] = true;
  for (const std::string& environment : options.close_in)
    open[environment] = false;
  if (!open.empty()) change.anonymous_read = std::move(open);
  return change;
}

Result<> list_applications(Session& session, const AppOptions& options) {
  TRY(const auto items, session.list(contract::kListApplications, {}, options.page));
  const ApplicationNames names(session);
  const bool has_teams = std::ranges::any_of(items, [](const Application& each) { return !each.team.empty(); });
  return session.print_list(
      items,
      has_teams ? columns({"NAME", "TEAM", "DESCRIPTION", "CREATED"}) : columns({"NAME", "DESCRIPTION", "CREATED"}),
      [&](const Application& each) {
        const std::string name = names.marked(each.name);
        return has_teams ? cells(name, each.team, each.description, each.created)
                         : cells(name, each.description, each.created);
      },
      translated("no applications; the first publish creates one. To add one: config-center app add NAME"));
}

Result<> show_application(Session& session, const std::string& name) {
  TRY(const auto item, session.call(contract::kReadApplication, {name}));
  return session.print(item.json, [&] {
    const bool is_shared = ApplicationNames(session).is_shared(name);
    return to_yaml(item.json) +
           (is_shared ? translated("# the shared application: all applications can read its configs\n") : "");
  });
}

// The administrator of a team may not read a name that is still free. A refusal would be a record in the audit log.
Result<bool> is_known_application(Session& session, const contract::ApplicationChange& change) {
  if (!change.team) {
    const auto there = session.find(contract::kReadApplication, {change.name});
    if (there) return there->has_value();
    if (there.error().code != Code::permission_denied) return fail(there.error());
    return fail(Code::permission_denied,
                translated("you do not have permission to add this application: ask an administrator, or specify a "
                           "team that you administer with --team"));
  }
  TRY(const auto all, session.list(contract::kListApplications));
  return std::ranges::any_of(all, [&](const Application& each) { return each.name == change.name; });
}

Result<> add_application(Session& session, const AppOptions& options) {
  const std::string& name = options.change.name;
  TRY(const bool there, is_known_application(session, options.change));
  if (there) {
    return fail(Code::already_exists,
                translated("the application \"{0}\" already exists; to change it: config-center app set {0}", name));
  }
  return session.change(contract::kPutApplication, application_change(options),
                        translated("add the application \"{}\"", name),
                        translated("added the application \"{}\"\n", name));
}

Result<> set_application(Session& session, const AppOptions& options) {
  const contract::ApplicationChange change = application_change(options);
  if (contract::to_json(change).as_object().empty())
    return wrong_usage(translated("specify what to change: --team, --description, --reader or --anonymous-read"));
  TRYV(session.call(contract::kReadApplication, {change.name}));
  if (!options.open_in.empty() && !ApplicationNames(session).is_shared(change.name))
    session.notice = translated(
        "Clients without a credential get shared configs only if the shared application has --anonymous-read too.");
  return session.change(contract::kPutApplication, change, translated("change the application \"{}\"", change.name),
                        translated("changed the application \"{}\"\n", change.name));
}

std::string deletion_text(const contract::DeletedApplication& preview) {
  std::string text = dependents_table(preview.dependents, Effects::planned);
  for (const contract::ConfigInUse& each : preview.in_use) {
    text += translated_plural(each.instances, "{} instance would lose {}\n", "{} instances would lose {}\n",
                              each.instances, each.key);
  }
  if (preview.may_have_more_instances)
    text += translated("There may be more instances: a node did not respond or has just started.\n");
  return text + translated("A rollback can bring back the configs, but nothing else.\n");
}

Result<> remove_application(Session& session, const AppOptions& options) {
  const std::string& name = options.change.name;
  const std::string what = translated("delete the application \"{}\"", name);
  contract::ApplicationToDelete wanted{.name = name, .with_configs = options.with_configs};
  if (options.with_configs && (session.dry_run || !session.yes)) {
    http::ClientRequest dry_run = client::request_of(contract::kDeleteApplication, wanted);
    dry_run.target += "&dry_run=true";
    TRY(const http::ClientResponse response, session.call(std::move(dry_run)));
    TRY(const auto preview, client::response_of(contract::kDeleteApplication, response));
    if (session.dry_run) {
      return session.print(
          preview.json, [&] { return deletion_text(preview) + translated("would {}; nothing was changed\n", what); });
    }
    fmt::print(stderr, "{}", deletion_text(preview));
    wanted.previewed = preview.revision;
  }
  if (session.dry_run) return session.print_checked(client::request_of(contract::kDeleteApplication, wanted), what);
  TRYV(session.confirm(what));
  TRY(const auto done, session.call(contract::kDeleteApplication, wanted));
  return session.print(done.json, [&] {
    return (wanted.previewed ? "" : dependents_table(done.dependents)) +
           translated("deleted the application \"{}\"\n", name);
  });
}

void add_members(CLI::App& command, AppOptions& options) {
  command.add_option("--description", options.change.description, "Description of the application")->type_name("TEXT");
  command
      .add_option("--reader", options.readers,
                  "Parser that reads the configs, such as spring-boot@3.5; may be repeated; none: unknown")
      ->type_name("READER");
}

}  // namespace

void add_app(CLI::App& root, Session& session) {
  auto options = std::make_shared<AppOptions>();
  CLI::App* group =
      add_command(root, "app", "Manage applications, their clusters, and mappings")->require_subcommand(1);
  group->footer(examples(
      {"config-center app list", "config-center app add shop", "config-center app cluster add dev shop beijing"}));
  const auto named = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command->add_option("name", options->change.name, "Application name")->required()->type_name("APP");
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List applications");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center app list"}));
  on_run(*command, session, [&session, options] { return list_applications(session, *options); });

  command = named("show", "Show one application");
  command->footer(examples({"config-center app show shop"}));
  on_run(*command, session, [&session, options] { return show_application(session, options->change.name); });

  command = named("add", "Add an application");
  command->add_option("--team", options->change.team, "Team that owns the application")->type_name("TEAM");
  add_members(*command, *options);
  add_dry_run(*command, session);
  command->footer(examples({"config-center app add shop", "config-center app add cart --team sales"}));
  on_run(*command, session, [&session, options] { return add_application(session, *options); });

  command = named("set", "Change team, description, readers or anonymous access; omitted options stay unchanged");
  CLI::Option* team = command->add_option("--team", options->change.team, "Team that owns the application; \"\": none")
                          ->type_name("TEAM");
  command->add_option("--config", options->config, "For the shared application: assign only this config to the team")
      ->needs(team)
      ->type_name("NAME");
  command
      ->add_option("--anonymous-read", options->open_in,
                   "Allow anonymous reads of its non-secret configs in this environment")
      ->allow_extra_args(false)
      ->type_name("ENV");
  command->add_option("--no-anonymous-read", options->close_in, "Require credentials again in this environment")
      ->allow_extra_args(false)
      ->type_name("ENV");
  add_members(*command, *options);
  add_dry_run(*command, session);
  command->footer(
      examples({"config-center app set shop --team sales", "config-center app set shop --anonymous-read dev",
                "config-center app set application --config redis.yaml --team sales",
                "config-center app set shop --reader spring-boot@3.5 --reader pyyaml"}));
  on_run(*command, session, [&session, options] { return set_application(session, *options); });

  command = named("delete", "Delete an application with its roles and access keys; the history is kept");
  command->add_flag("--with-configs", options->with_configs, "Also delete its configs and drafts in all environments");
  add_emergency(*command, session);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(
      examples({"config-center app delete shop --yes", "config-center app delete shop --with-configs --dry-run"}));
  on_run(*command, session, [&session, options] { return remove_application(session, *options); });

  add_app_access(*group, session);
  add_app_cluster(*group, session);
  add_mapping(*group, session);
}

}  // namespace cc::cli
