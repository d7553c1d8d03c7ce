#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "cli/administration/application_names.h"
#include "cli/administration/dependents_output.h"
#include "cli/administration/grant_options.h"
#include "cli/administration/grants_output.h"
#include "cli/administration/password_option.h"
#include "cli/commands.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "cli/yaml.h"
#include "contract/identity/login.h"
#include "contract/identity/users.h"
#include "server/node/control_socket.h"

namespace cc::cli {
namespace {

struct UserOptions {
  std::string name, role;
  Scope scope;
  std::optional<std::string> display_name;
  bool generate = false;
  PasswordOption password, current;
  ListOptions page;
};

constexpr std::size_t kGeneratedLength = 20;

// "enabled", "disabled", "locked until 10:20". Some addresses are locked after wrong passwords.
std::string state_of(const contract::ShownUser& user) {
  if (user.disabled_by_directory) return translated("left the directory");
  if (user.disabled) return translated("disabled");
  return user.locked_until ? translated("locked until {}", time_text(*user.locked_until)) : translated("enabled");
}

std::string grants_and_teams_text(const contract::ShownUser& user, const ApplicationNames& names) {
  std::string text = grants_text(user.grants, names);
  if (user.teams.empty()) return text;
  if (!text.empty()) text += translation_of("; ");
  return text + translated("member of {}", list_text(user.teams));
}

Result<> list_users(Session& session, const UserOptions& options) {
  TRY(const auto users, session.list(contract::kListUsers, {}, options.page));
  return session.print(users.json, [&] {
    const ApplicationNames names(session);
    Table table(columns({"NAME", "DISPLAY NAME", "STATE", "FAILED LOGINS", "GRANTS", "CREATED"}));
    for (const contract::ShownUser& each : users)
      table.add(cells(each.name, each.display_name, state_of(each), each.failed_logins,
                      grants_and_teams_text(each, names), time_text(each.created)));
    return table_text(table);
  });
}

Result<> show_user(Session& session, const UserOptions& options) {
  TRY(const auto user, session.call(contract::kReadUser, {options.name}));
  return session.print(user.json, [&] { return to_yaml(user.json); });
}

Result<> create_user(Session& session, const UserOptions& options) {
  TRY(const auto there, session.find(contract::kReadUser, {options.name}));
  if (there) return fail(Code::already_exists, translated("the user \"{}\" already exists", options.name));
  std::string password = random_password(kGeneratedLength);
  const bool is_given = options.password.from_input || !options.password.file.empty();
  if (!options.generate && (is_given || !session.dry_run)) {  // a dry run asks no questions
    TRY(password, password_of(options.password, translated("Password for {}: ", options.name), true));
  }
  const contract::UserChange change{
      .name = options.name, .display_name = options.display_name.value_or(""), .password = password};
  if (session.dry_run)
    return session.print_checked(client::request_of(contract::kPutUser, change),
                                 translated("add the user \"{}\"", options.name));
  TRY(auto user, session.call(contract::kPutUser, change));
  if (options.generate) user.json.as_object()["password"] = password;
  return session.print(user.json, [&] {
    return translated("added the user {}\n", options.name) +
           (options.generate ? translated("password (shown once): {}\n", password) : "") +
           translated(
               "to grant a role: config-center user grant {} developer --environment dev --application APPLICATION\n",
               options.name);
  });
}

// `what`, `done`: the sentences for --dry-run and for the result.
Result<> change_user(Session& session, const contract::UserChange& change, const std::string& what,
                     const std::string& done) {
  TRYV(session.call(contract::kReadUser, {change.name}));
  if (session.dry_run) return print_checked_with_dependents(session, contract::kPutUser, change, what);
  if (change.disabled.value_or(false)) TRYV(session.confirm(what));
  TRY(const auto user, session.call(contract::kPutUser, change));
  return session.print(user.json, [&] { return done + dependents_text(user.dependents); });
}

Result<> unlock_user(Session& session, const UserOptions& options) {
  return session.change(contract::kUnlockUser, {options.name}, translated("unlock the user \"{}\"", options.name),
                        translated("unlocked the user {}\n", options.name));
}

Result<> set_password(Session& session, UserOptions options) {
  TRY(const auto who, session.call(contract::kWhoAmI));
  const std::string& me = who.name;
  const bool own = options.name.empty() || options.name == me;
  if (own) options.name = me;
  if (session.dry_run) {
    if (!own) TRYV(session.call(contract::kReadUser, {options.name}));
    return session.print_dry_run(translated("change the password of {}", options.name));
  }
  contract::PasswordChange change{.user = {options.name}};
  if (own) {
    TRY(change.current_password,
        password_of({.file = options.current.file}, translated("Current password for {}: ", me), false));
  }
  TRY(change.password, password_of(options.password, translated("New password for {}: ", options.name), true));
  TRYV(session.call(contract::kSetPassword, change));
  return session.print({{"name", options.name}, {"changed", true}}, [&] {
    return own ? translated(
                     "changed the password of {}; all your logins were revoked; to log in again: config-center login\n",
                     options.name)
               : translated("changed the password of {}; all their logins were revoked\n", options.name);
  });
}

// Needs no login, only permission to read the node's data folder.
Result<> reset_user_password(Session& session, const UserOptions& options, const NodeOptions& node) {
  TRY(const node::Settings settings, node_settings_without_vault(node));
  const bool given = options.password.from_input || !options.password.file.empty();
  std::string password = random_password(kGeneratedLength);
  if (given) {
    TRY(password, password_of(options.password, "", true));
  }
  TRYV(node::reset_password(settings.data_dir, {.user = options.name, .password = password}));
  boost::json::object output{{"name", options.name}, {"changed", true}};
  if (!given) output["password"] = password;
  return session.print(output, [&] {
    return translated("reset the password of {}; all their logins were revoked, and the user is unlocked\n",
                      options.name) +
           (given ? "" : translated("password (shown once): {}\n", password)) +
           translated("to log in: config-center login --username {}\n", options.name);
  });
}

Result<> remove_user(Session& session, const UserOptions& options) {
  const std::string what = translated("delete the user \"{}\"", options.name);
  if (session.dry_run) return print_checked_with_dependents(session, contract::kDeleteUser, {options.name}, what);
  TRYV(session.confirm(what));
  TRY(const auto deleted, session.call(contract::kDeleteUser, {options.name}));
  return session.print(deleted.json, [&] {
    return translated("deleted the user {}\n", options.name) + dependents_text(deleted.dependents);
  });
}

Result<> change_grants(Session& session, const UserOptions& options, bool takes) {
  TRY(const Role role, parse_role(options.role));
  const contract::GrantRequest request{{options.name}, {role, options.scope}};
  const auto& operation = takes ? contract::kRevokeRole : contract::kGrantRole;
  const std::string what = takes ? translated("revoke {} from {}", options.role, options.name)
                                 : translated("grant {} to {}", options.role, options.name);
  if (!takes) warn_of_unknown_application(session, options.scope.application);
  if (session.dry_run) return print_checked_with_dependents(session, operation, request, what);
  if (takes) TRYV(session.confirm(what));
  TRY(const auto user, session.call(operation, request));
  return session.print(user.json, [&] {
    const std::string grants = grants_text(user.grants, ApplicationNames(session));
    return translated("{} is now: {}\n", options.name, grants.empty() ? translated("none") : grants) +
           dependents_text(user.dependents);
  });
}

}  // namespace

void add_user(CLI::App& root, Session& session) {
  auto options = std::make_shared<UserOptions>();
  CLI::App* group = add_command(root, "user", "Manage users and their permissions")->require_subcommand(1);
  group->footer(examples({"config-center user add lilei --generate",
                          "config-center user grant lilei developer --environment dev --application shop",
                          "config-center user grant lilei publisher --environment prod --application shop",
                          "config-center user grant lilei secrets --environment prod --application shop"}));
  const auto named = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command->add_option("name", options->name, "Username")->required()->type_name("USER");
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List users");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center user list"}));
  on_run(*command, session, [&session, options] { return list_users(session, *options); });

  command = named("show", "Show one user");
  command->footer(examples({"config-center user show lilei"}));
  on_run(*command, session, [&session, options] { return show_user(session, *options); });

  command = named("add", "Add a user, who has no permissions until you grant a role");
  command->add_option("--display-name", options->display_name, "Display name")->type_name("TEXT");
  command->add_flag("--generate", options->generate, "Generate a random password and print it once");
  add_password_options(*command, options->password);
  add_dry_run(*command, session);
  command->footer(
      examples({"config-center user add lilei --display-name \"Li Lei\"", "config-center user add lilei --generate",
                "config-center user add ci --password-file ci-password"}));
  on_run(*command, session, [&session, options] { return create_user(session, *options); });

  command = named("set", "Change a user's display name");
  command->add_option("--display-name", options->display_name, "Display name")->required()->type_name("TEXT");
  add_dry_run(*command, session);
  command->footer(examples({"config-center user set lilei --display-name \"Li Lei\""}));
  on_run(*command, session, [&session, options] {
    return change_user(session, {.name = options->name, .display_name = options->display_name},
                       translated("change the user \"{}\"", options->name),
                       translated("changed the user {}\n", options->name));
  });

  command = named("disable", "Disable a user, blocking their logins and tokens");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center user disable lilei --yes"}));
  on_run(*command, session, [&session, options] {
    return change_user(session, {.name = options->name, .disabled = true},
                       translated("disable the user \"{}\"", options->name),
                       translated("disabled the user {}\n", options->name));
  });

  command = named("enable", "Enable a disabled user");
  add_dry_run(*command, session);
  command->footer(examples({"config-center user enable lilei"}));
  on_run(*command, session, [&session, options] {
    return change_user(session, {.name = options->name, .disabled = false},
                       translated("enable the user \"{}\"", options->name),
                       translated("enabled the user {}\n", options->name));
  });

  command = named("unlock", "Unlock a user after failed logins");
  add_dry_run(*command, session);
  command->footer(examples({"config-center user unlock lilei"}));
  on_run(*command, session, [&session, options] { return unlock_user(session, *options); });

  command = add_command(*group, "password", "Change your password, or another user's if you are an administrator");
  command->add_option("name", options->name, "Username; default: the current user")->type_name("USER");
  add_password_options(*command, options->password);
  command->add_option("--current-password-file", options->current.file, "Read the current password from a file")
      ->type_name("FILE");
  add_dry_run(*command, session);
  command->footer(examples({"config-center user password", "config-center user password lilei --password-file new"}));
  on_run(*command, session, [&session, options] { return set_password(session, *options); });

  command = named("reset-password", "Reset a password without logging in; run this on a node's machine");
  auto node = std::make_shared<NodeOptions>();
  add_node_options(*command, node);
  add_password_options(*command, options->password);
  command->add_flag("--generate", options->generate, "Generate a random password and print it once (default)");
  command->footer(examples({"config-center user reset-password admin --config /etc/config-center/config.yaml",
                            "config-center user reset-password admin --data-dir ./data --password-file new"}));
  on_run(*command, session, [&session, options, node] { return reset_user_password(session, *options, *node); });

  command = named("delete", "Delete a user");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center user delete lilei --yes"}));
  on_run(*command, session, [&session, options] { return remove_user(session, *options); });

  command = named("grant", "Grant a role: everywhere, or within an environment, an application or a team");
  add_grant_options(*command, options->role, options->scope);
  add_dry_run(*command, session);
  command->footer(examples({"config-center user grant lilei developer",
                            "config-center user grant lilei publisher --environment prod --application shop"}));
  on_run(*command, session, [&session, options] { return change_grants(session, *options, /*takes=*/false); });

  command = named("revoke", "Revoke a role; specify the same scope as in the grant");
  add_grant_options(*command, options->role, options->scope);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center user revoke lilei publisher --environment prod --application shop --yes"}));
  on_run(*command, session, [&session, options] { return change_grants(session, *options, /*takes=*/true); });

  add_roles(*group, session);
  add_whoami(*group, session);
  add_logout(*group, session);
}

}  // namespace cc::cli
