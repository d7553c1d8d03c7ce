#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/administration/application_names.h"
#include "cli/administration/dependents_output.h"
#include "cli/administration/grant_options.h"
#include "cli/administration/grants_output.h"
#include "cli/administration/rule_options.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "cli/yaml.h"
#include "contract/identity/teams.h"

namespace cc::cli {
namespace {

struct TeamOptions {
  std::string name, role, environment;
  std::optional<std::string> description;
  std::vector<std::string> users, groups, environments;
  Scope scope;
  bool admin = false, all_applications = false;
  ChangeRuleOptions rules;
  ListOptions page;
};

// "anna (admin), group payments"
std::string team_members_text(const Team& team) {
  std::vector<std::string> all;
  const auto add = [&](const std::string& name, bool admin) {
    all.push_back(admin ? translated("{} (admin)", name) : name);
  };
  for (const TeamMember& each : team.members)
    add(each.name, each.admin);
  for (const TeamMember& each : team.groups)
    add(translated("group {}", each.name), each.admin);
  return list_text(all);
}

Result<> list_teams(Session& session, const TeamOptions& options) {
  TRY(const auto items, session.list(contract::kListTeams, {}, options.page));
  return session.print_list(
      items, columns({"NAME", "MEMBERS", "APPLICATIONS", "DESCRIPTION"}),
      [](const contract::ShownTeam& each) {
        return cells(each.name, team_members_text(each), list_text(each.applications), each.description);
      },
      translated("no teams; to add one: config-center team add NAME"));
}

Result<> show_team(Session& session, const TeamOptions& options) {
  TRY(const auto team, session.call(contract::kReadTeam, {options.name}));
  return session.print(team.json, [&] { return to_yaml(team.json); });
}

Result<> create_team(Session& session, const TeamOptions& options) {
  const std::string& name = options.name;
  TRY(const auto there, session.find(contract::kReadTeam, {name}));
  if (there) return fail(Code::already_exists, translated("the team \"{}\" already exists", name));
  return session.change(
      contract::kPutTeam, {.team = {name}, .description = options.description}, translated("add the team \"{}\"", name),
      translated("added the team {0}\nto add a team administrator: config-center team member add {0} USER --admin\n",
                 name));
}

Result<> set_team(Session& session, const TeamOptions& options) {
  const std::string& name = options.name;
  TRYV(session.call(contract::kReadTeam, {name}));
  return session.change(contract::kPutTeam, {.team = {name}, .description = options.description},
                        translated("change the team \"{}\"", name), translated("changed the team {}\n", name));
}

Result<> remove_team(Session& session, const TeamOptions& options) {
  const std::string what = translated("delete the team \"{}\"", options.name);
  TRYV(session.confirm(what));
  return session.change(contract::kDeleteTeam, {options.name}, what, translated("deleted the team {}\n", options.name));
}

// Sends the requests in order, until one fails. `text_of` describes the team afterwards. requires: there is a request
template <class Request, class TextOf>
Result<> change_team_by_all(Session& session, const contract::Operation<Request, contract::ShownTeam>& operation,
                            const std::vector<Request>& requests, const std::string& what, const TextOf& text_of) {
  std::vector<contract::Dependent> dependents;
  boost::json::value last;
  Team team;
  for (const Request& request : requests) {
    http::ClientRequest sent = client::request_of(operation, request);
    if (session.dry_run) sent.target += "?dry_run=true";
    TRY(const http::ClientResponse response, session.call(std::move(sent)));
    if (response.status == 204) continue;
    TRY(const auto changed, client::response_of(operation, response));
    dependents.insert(dependents.end(), changed.dependents.begin(), changed.dependents.end());
    last = changed.json;
    team = static_cast<const Team&>(changed);
  }
  if (session.dry_run) return print_dry_run_with_dependents(session, what, dependents);
  return session.print(last, [&] { return text_of(team) + dependents_text(dependents); });
}

Result<> change_team_members(Session& session, const TeamOptions& options, bool removes) {
  std::vector<contract::TeamMemberRequest> requests;
  std::vector<std::string> names = options.users;
  requests.reserve(options.users.size() + options.groups.size());
  for (const std::string& user : options.users)
    requests.push_back({.team = {options.name}, .user = user, .admin = options.admin});
  for (const std::string& group : options.groups) {
    requests.push_back({.team = {options.name}, .group = group, .admin = options.admin});
    names.push_back(translated("group {}", group));
  }
  if (requests.empty()) return wrong_usage(translated("specify a user, or a group with --group"));
  const std::string what = removes ? translated("remove {} from the team {}", list_text(names), options.name)
                                   : translated("add {} to the team {}", list_text(names), options.name);
  if (removes) TRYV(session.confirm(what));
  const auto& operation = removes ? contract::kRemoveTeamMember : contract::kAddTeamMember;
  return change_team_by_all(session, operation, requests, what, [](const Team& team) {
    const std::string members = team_members_text(team);
    return translated("members of {}: {}\n", team.name, members.empty() ? translated("none") : members);
  });
}

Result<> change_team_grants(Session& session, const TeamOptions& options, bool takes) {
  TRY(const Role role, parse_role(options.role));
  Scope scope = options.scope;
  if (scope == Scope{} && !options.all_applications) scope.team = options.name;
  std::vector<contract::TeamGrantRequest> requests;
  for (const std::string& environment :
       options.environments.empty() ? std::vector<std::string>(1) : options.environments) {
    scope.environment = environment;
    requests.push_back({.team = {options.name}, .grant = {.role = role, .scope = scope}});
  }
  const std::string what = takes ? translated("revoke {} from {}", options.role, options.name)
                                 : translated("grant {} to {}", options.role, options.name);
  if (takes) TRYV(session.confirm(what));
  if (!takes) warn_of_unknown_application(session, scope.application);
  const auto& operation = takes ? contract::kRevokeTeamRole : contract::kGrantTeamRole;
  return change_team_by_all(session, operation, requests, what, [&](const Team& team) {
    const std::string grants = grants_text(team.grants, ApplicationNames(session));
    return translated("the members of {} are now: {}\n", team.name, grants.empty() ? translated("none") : grants);
  });
}

Result<> set_team_rules(Session& session, const TeamOptions& options) {
  TRY(const EnvironmentChange rules, with_rules({.name = options.environment}, options.rules));
  if (contract::to_json(rules).as_object().empty())
    return wrong_usage(translated("no changes: specify --approvals, --freeze, --no-freezes or --steps"));
  TRY(const auto team, session.call(contract::kReadTeam, {options.name}));
  const auto before = std::ranges::find(team.rules, options.environment, &TeamRules::environment);
  if (before != team.rules.end()) {
    const Environment earlier{
        .name = options.name, .approvals = before->approvals, .freezes = before->freezes, .steps = before->steps};
    TRYV(confirm_weaker_rules(session, earlier, rules));
  }
  const contract::TeamRulesChange change{.team = {options.name},
                                         .environment = options.environment,
                                         .approvals = rules.approvals,
                                         .freezes = rules.freezes,
                                         .more_freezes = rules.more_freezes,
                                         .steps = rules.steps};
  return session.change(contract::kPutTeamRules, change,
                        translated("change the rules of the team {} in {}", options.name, options.environment),
                        translated("changed the rules of the team {} in {}\n", options.name, options.environment));
}

CLI::App* add_command_for_team(CLI::App& parent, const std::string& name, const std::string& meaning,
                               TeamOptions& options) {
  CLI::App* command = add_command(parent, name, meaning);
  command->add_option("name", options.name, "Team name")->required()->type_name("TEAM");
  return command;
}

void add_team_member_commands(CLI::App& team, Session& session, const std::shared_ptr<TeamOptions>& options) {
  CLI::App* group = add_command(team, "member", "Manage a team's users and groups")->require_subcommand(1);
  group->footer(examples({"config-center team member add sales lilei hanmeimei"}));
  const auto of_members = [&](const std::string& name, const std::string& meaning) {
    CLI::App* added = add_command_for_team(*group, name, meaning, *options);
    added->add_option("user", options->users, "Usernames")->type_name("USER");
    added->add_option("--group", options->groups, "LDAP or single sign-on group; may be repeated")
        ->type_name("NAME")
        ->allow_extra_args(false);
    add_dry_run(*added, session);
    return added;
  };

  CLI::App* command = of_members("add", "Add users or groups, or change whether they are team administrators");
  command->add_flag("--admin", options->admin,
                    "Make them team administrators, with the admin role for the team's applications");
  command->footer(examples({"config-center team member add sales lilei --admin",
                            "config-center team member add sales --group sales-developers"}));
  on_run(*command, session, [&session, options] { return change_team_members(session, *options, /*removes=*/false); });

  command = of_members("delete", "Remove users or groups from a team");
  add_yes(*command, session);
  command->footer(examples({"config-center team member delete sales lilei --yes"}));
  on_run(*command, session, [&session, options] { return change_team_members(session, *options, /*removes=*/true); });
}

void add_team_grant_options(CLI::App& command, Session& session, TeamOptions& options) {
  add_grant_options(command, options.role, options.scope, &options.environments);
  command.add_flag("--all-applications", options.all_applications, "For all applications, not just the team's")
      ->excludes("--application")
      ->excludes("--team");
  add_dry_run(command, session);
}

}  // namespace

void add_team(CLI::App& root, Session& session) {
  auto options = std::make_shared<TeamOptions>();
  CLI::App* group = add_command(root, "team", "Manage teams: their members, roles and rules")->require_subcommand(1);
  group->footer(examples({"config-center team add sales", "config-center team member add sales lilei --admin",
                          "config-center team grant sales developer", "config-center app add shop --team sales"}));
  const auto named = [&](const std::string& name, const std::string& meaning) {
    return add_command_for_team(*group, name, meaning, *options);
  };

  CLI::App* command = add_command(*group, "list", "List teams");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center team list"}));
  on_run(*command, session, [&session, options] { return list_teams(session, *options); });

  command = named("show", "Show one team");
  command->footer(examples({"config-center team show sales"}));
  on_run(*command, session, [&session, options] { return show_team(session, *options); });

  command = named("add", "Add a team");
  command->add_option("--description", options->description, "Description of the team")->type_name("TEXT");
  add_dry_run(*command, session);
  command->footer(examples({"config-center team add sales --description \"orders and carts\""}));
  on_run(*command, session, [&session, options] { return create_team(session, *options); });

  command = named("set", "Change a team's description");
  command->add_option("--description", options->description, "Description of the team")->required()->type_name("TEXT");
  add_dry_run(*command, session);
  command->footer(examples({"config-center team set sales --description \"the web shop\""}));
  on_run(*command, session, [&session, options] { return set_team(session, *options); });

  command = named("delete", "Delete a team that has no applications");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center team delete sales --yes"}));
  on_run(*command, session, [&session, options] { return remove_team(session, *options); });

  add_team_member_commands(*group, session, options);

  command = named("grant", "Grant a role to all members; by default for the team's applications");
  add_team_grant_options(*command, session, *options);
  command->footer(examples({"config-center team grant sales developer",
                            "config-center team grant sales publisher --environment dev --environment staging",
                            "config-center team grant platform admin --all-applications"}));
  on_run(*command, session, [&session, options] { return change_team_grants(session, *options, /*takes=*/false); });

  command = named("revoke", "Revoke a role; specify the same scope as in the grant");
  add_team_grant_options(*command, session, *options);
  add_yes(*command, session);
  command->footer(examples({"config-center team revoke sales publisher --environment staging --yes"}));
  on_run(*command, session, [&session, options] { return change_team_grants(session, *options, /*takes=*/true); });

  command = named("rules", "Set stricter rules for a team's applications than the environment has");
  command->add_option("environment", options->environment, "Environment name")->required()->type_name("ENV");
  add_rule_options(*command, options->rules);
  add_no_freezes(*command, options->rules);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center team rules sales prod --approvals 2",
                            "config-center team rules sales prod --freeze 'Fri 16:00-Mon 08:00 Europe/Berlin'"}));
  on_run(*command, session, [&session, options] { return set_team_rules(session, *options); });
}

}  // namespace cc::cli
