#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "cli/administration/application_name_formatter.h"
#include "cli/administration/dependents_output.h"
#include "cli/administration/grant_options.h"
#include "cli/administration/grants_output.h"
#include "cli/administration/password_option.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "contract/create_only.h"
#include "contract/identity/login.h"
#include "contract/identity/users.h"
#include "server/node/control_socket.h"

namespace cc::cli {
namespace {

struct UserOptions {
  std::string name, role;
  AccessScope scope;
  std::optional<std::string> display_name;
  bool generate = false;
  PasswordSource password, current_password;
  ListOptions page;
};

constexpr std::size_t kGeneratedPasswordLength = 20;

// "enabled", "disabled", "locked until 10:20". Some addresses are locked after wrong passwords.
std::string format_user_state(const contract::UserResponse& user) {
  if (user.disabled_by_directory) return tr("account left or expired");
  if (user.disabled) return tr("disabled");
  return user.locked_until ? tr("locked until {}", format_display_time(*user.locked_until)) : tr("enabled");
}

std::string format_grants_and_teams(const contract::UserResponse& user, const ApplicationNameFormatter& names) {
  std::string text = format_grants(user.grants, names);
  if (user.teams.empty()) return text;
  if (!text.empty()) text += translate("; ");
  return text + tr("member of {}", format_list(user.teams));
}

Result<> list_users(Session& session, const UserOptions& options) {
  TRY(const auto users, session.list_all(contract::kListUsers, {}, options.page));
  return session.print(users.json, [&] {
    const ApplicationNameFormatter names(session);
    TextTable table(translate_table_headers({"NAME", "DISPLAY NAME", "STATE", "FAILED LOGINS", "GRANTS", "CREATED"}));
    for (const contract::UserResponse& user : users)
      table.add_row(make_row(user.name, user.display_name, format_user_state(user), user.failed_logins,
                             format_grants_and_teams(user, names), format_display_time(user.created_at)));
    return render_table(table);
  });
}

Result<> create_user(Session& session, const UserOptions& options) {
  TRY(const auto existing, session.call_ignoring_not_found(contract::kReadUser, {options.name}));
  if (existing) return fail(Code::already_exists, tr("the user \"{}\" already exists", options.name));
  std::string password = random_password(kGeneratedPasswordLength);
  if (!options.generate && (options.password.is_set() || !session.dry_run)) {  // a dry run does not prompt
    TRY(password, read_password(options.password, tr("Password for {}: ", options.name), true));
  }
  const contract::PutUserRequest change{.name = options.name,
                                        .display_name = options.display_name.value_or(""),
                                        .password = password,
                                        .if_none_match = contract::kCreateOnly};
  if (session.dry_run)
    return session.validate_and_print_dry_run(contract::kPutUser, change,
                                              tr("would add the user \"{}\"", options.name));
  TRY(auto user, session.call(contract::kPutUser, change));
  if (options.generate) user.json.as_object()["password"] = password;
  return session.print(
      user.json,
      tr("added the user {}\n", options.name) + (options.generate ? tr("password (shown once): {}\n", password) : "") +
          tr("to grant a role: config-center user grant {} developer --environment dev --application APPLICATION\n",
             options.name));
}

// `dry_run_message`, `success_message`: the messages for --dry-run and for the result.
Result<> change_user(Session& session, const contract::PutUserRequest& change, const std::string& dry_run_message,
                     const std::string& success_message) {
  TRYV(session.call(contract::kReadUser, {change.name}));
  if (session.dry_run) return preview_with_dependents(session, contract::kPutUser, change, dry_run_message);
  if (change.disabled.value_or(false)) TRYV(session.confirm(tr("Really disable the user \"{}\"?", change.name)));
  TRY(const auto user, session.call(contract::kPutUser, change));
  return session.print(user.json, success_message + format_dependents(user.dependents));
}

Result<> unlock_user(Session& session, const UserOptions& options) {
  return session.call_and_print(contract::kUnlockUser, {options.name}, tr("would unlock the user \"{}\"", options.name),
                                tr("unlocked the user {}\n", options.name));
}

Result<> set_password(Session& session, UserOptions options) {
  TRY(const auto caller, session.call(contract::kWhoAmI));
  const std::string& caller_name = caller.name;
  const bool is_self = options.name.empty() || options.name == caller_name;
  if (is_self) options.name = caller_name;
  if (session.dry_run) {
    if (!is_self) TRYV(session.call(contract::kReadUser, {options.name}));
    return session.print_dry_run(tr("would change the password of {}", options.name));
  }
  contract::SetPasswordRequest change{.user = {options.name}};
  if (is_self) {
    auto current = read_password(options.current_password, tr("Current password for {}: ", caller_name), false);
    if (!current && !options.current_password.is_set())
      return usage_error(tr("no terminal to ask for the current password; use --current-password-file"));
    TRY(change.current_password, std::move(current));
  }
  TRY(change.password, read_password(options.password, tr("New password for {}: ", options.name), true));
  TRYV(session.call(contract::kSetPassword, change));
  return session.print(
      {{"name", options.name}, {"changed", true}},
      is_self ? tr("changed the password of {}; all your logins were revoked; to log in again: config-center login\n",
                   options.name)
              : tr("changed the password of {}; all their logins were revoked\n", options.name));
}

// Needs no login, only permission to read the node's data directory.
Result<> reset_user_password(Session& session, const UserOptions& options, const NodeSettingsOptions& node) {
  TRY(const node::Settings settings, load_node_settings_without_vault(node));
  const bool has_password = options.password.is_set();
  std::string password = random_password(kGeneratedPasswordLength);
  if (has_password) {
    TRY(password, read_password(options.password, "", true));
  }
  TRYV(node::reset_password(settings.data_dir, {.user = options.name, .password = password}));
  boost::json::object output{{"name", options.name}, {"changed", true}};
  if (!has_password) output["password"] = password;
  return session.print(
      output, tr("reset the password of {}; all their logins were revoked, and the user is unlocked\n", options.name) +
                  (has_password ? "" : tr("password (shown once): {}\n", password)) +
                  tr("to log in: config-center login --username {}\n", options.name));
}

Result<> remove_user(Session& session, const UserOptions& options) {
  if (session.dry_run)
    return preview_with_dependents(session, contract::kDeleteUser, {options.name},
                                   tr("would delete the user \"{}\"", options.name));
  TRYV(session.confirm(tr("Really delete the user \"{}\"?", options.name)));
  TRY(const auto deleted, session.call(contract::kDeleteUser, {options.name}));
  return session.print(deleted.json, tr("deleted the user {}\n", options.name) + format_dependents(deleted.dependents));
}

Result<> change_grants(Session& session, const UserOptions& options, bool revoke) {
  TRY(const Role role, parse_role(options.role));
  const contract::UserGrantRequest request{{options.name}, {role, options.scope}};
  const auto& operation = revoke ? contract::kRevokeRole : contract::kGrantRole;
  const std::string dry_run_message = revoke ? tr("would revoke {} from {}", options.role, options.name)
                                             : tr("would grant {} to {}", options.role, options.name);
  if (!revoke) warn_if_unknown_application(session, options.scope.application);
  if (session.dry_run) return preview_with_dependents(session, operation, request, dry_run_message);
  if (revoke) TRYV(session.confirm(tr("Really revoke {} from {}?", options.role, options.name)));
  TRY(const auto user, session.call(operation, request));
  return session.print(user.json, [&] {
    const std::string grants = format_grants(user.grants, ApplicationNameFormatter(session));
    return tr("{} is now: {}\n", options.name, grants.empty() ? tr("none") : grants) +
           format_dependents(user.dependents);
  });
}

void add_reset_password_command(CLI::App& group, Session& session, const std::shared_ptr<UserOptions>& options) {
  CLI::App* command =
      add_command(group, "reset-password", "Reset a password without logging in; run this on a node's machine");
  command->add_option("name", options->name, "Username")->required()->type_name("USER");
  auto node = std::make_shared<NodeSettingsOptions>();
  add_node_options(*command, node);
  add_password_options(*command, options->password);
  command->add_flag("--generate", options->generate, "Generate a random password and print it once (default)");
  command->footer(format_examples({"config-center user reset-password admin --config /etc/config-center/config.yaml",
                                   "config-center user reset-password admin --data-dir ./data --password-file new"}));
  set_handler(*command, session, [&session, options, node] { return reset_user_password(session, *options, *node); });
}

// `add_local_commands` adds those that run on a node's machine. It is a pointer, so that the client is linked without
// them.
void add_user_commands(CLI::App& root, Session& session, decltype(&add_reset_password_command) add_local_commands) {
  auto options = std::make_shared<UserOptions>();
  CLI::App* group = add_command_group(root, "user", "Manage users and their permissions");
  group->footer(format_examples({"config-center user add lilei --generate",
                                 "config-center user grant lilei developer --environment dev --application shop",
                                 "config-center user grant lilei publisher --environment prod --application shop",
                                 "config-center user grant lilei secrets --environment prod --application shop"}));
  const auto add_named_command = [&](const std::string& name, const std::string& description) {
    CLI::App* command = add_command(*group, name, description);
    command->add_option("name", options->name, "Username")->required()->type_name("USER");
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List users");
  add_pagination_options(*command, options->page);
  command->footer(format_examples({"config-center user list"}));
  set_handler(*command, session, [&session, options] { return list_users(session, *options); });

  command = add_named_command("show", "Show one user");
  command->footer(format_examples({"config-center user show lilei"}));
  set_handler(*command, session, [&session, options] { return session.show(contract::kReadUser, {options->name}); });

  command = add_named_command("add", "Add a user, who has no permissions until you grant a role");
  command->add_option("--display-name", options->display_name, "Display name")->type_name("TEXT");
  command->add_flag("--generate", options->generate, "Generate a random password and print it once");
  add_password_options(*command, options->password);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center user add lilei --display-name \"Li Lei\"",
                                   "config-center user add lilei --generate",
                                   "config-center user add ci --password-file ci-password"}));
  set_handler(*command, session, [&session, options] { return create_user(session, *options); });

  command = add_named_command("set", "Change a user's display name");
  command->add_option("--display-name", options->display_name, "Display name")->required()->type_name("TEXT");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center user set lilei --display-name \"Li Lei\""}));
  set_handler(*command, session, [&session, options] {
    return change_user(session, {.name = options->name, .display_name = options->display_name},
                       tr("would change the user \"{}\"", options->name), tr("changed the user {}\n", options->name));
  });

  command = add_named_command("disable", "Disable a user, blocking their logins and tokens");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center user disable lilei --yes"}));
  set_handler(*command, session, [&session, options] {
    return change_user(session, {.name = options->name, .disabled = true},
                       tr("would disable the user \"{}\"", options->name), tr("disabled the user {}\n", options->name));
  });

  command = add_named_command("enable", "Enable a disabled user");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center user enable lilei"}));
  set_handler(*command, session, [&session, options] {
    return change_user(session, {.name = options->name, .disabled = false},
                       tr("would enable the user \"{}\"", options->name), tr("enabled the user {}\n", options->name));
  });

  command = add_named_command("unlock", "Unlock a user after failed logins");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center user unlock lilei"}));
  set_handler(*command, session, [&session, options] { return unlock_user(session, *options); });

  command = add_command(*group, "password", "Change your password, or another user's if you are an administrator");
  command->add_option("name", options->name, "Username; default: the current user")->type_name("USER");
  add_password_options(*command, options->password);
  command
      ->add_option("--current-password-file", options->current_password.file, "Read the current password from a file")
      ->type_name("FILE");
  add_dry_run_flag(*command, session);
  command->footer(
      format_examples({"config-center user password", "config-center user password lilei --password-file new"}));
  set_handler(*command, session, [&session, options] { return set_password(session, *options); });

  if (add_local_commands != nullptr) add_local_commands(*group, session, options);

  command = add_named_command("delete", "Delete a user");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center user delete lilei --yes"}));
  set_handler(*command, session, [&session, options] { return remove_user(session, *options); });

  command = add_named_command("grant", "Grant a role: everywhere, or within an environment, an application or a team");
  add_grant_options(*command, options->role, options->scope);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center user grant lilei developer",
                                   "config-center user grant lilei publisher --environment prod --application shop"}));
  set_handler(*command, session, [&session, options] { return change_grants(session, *options, /*revoke=*/false); });

  command = add_named_command("revoke", "Revoke a role; specify the same scope as in the grant");
  add_grant_options(*command, options->role, options->scope);
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(
      format_examples({"config-center user revoke lilei publisher --environment prod --application shop --yes"}));
  set_handler(*command, session, [&session, options] { return change_grants(session, *options, /*revoke=*/true); });

  add_roles_command(*group, session);
  add_whoami_command(*group, session);
  add_logout_command(*group, session);
}

}  // namespace

void add_user_command(CLI::App& root, Session& session) {
  add_user_commands(root, session, add_reset_password_command);
}

void add_client_user_command(CLI::App& root, Session& session) {
  add_user_commands(root, session, nullptr);
}

}  // namespace cc::cli
