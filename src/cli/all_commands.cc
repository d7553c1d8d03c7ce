#include <algorithm>
#include <array>
#include <utility>

#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/language.h"
#include "cli/name_validation.h"
#include "cli/role_advice.h"
#include "cli/session.h"
#include "contract/identity/login.h"

namespace cc::cli {
namespace {

constexpr CommandSpec kConfigCommands[] = {
    {"publish", add_publish_command, "Publish a config from a file"},
    {"get", add_get_command, "Print a config or one value"},
    {"set", add_set_command, "Change individual values"},
    {"edit", add_edit_command, "Edit a config in your editor"},
    {"delete", add_delete_command, "Delete a config"},
    {"list", add_list_command, "List configs"},
    {"search", add_search_command, "Find text in configs"},
    {"history", add_history_command, "List changes and releases"},
    {"diff", add_diff_command, "Compare releases, files or environments"},
    {"explain", add_explain_command, "Show who set a value or a line"},
    {"rollback", add_rollback_command, "Roll back to an earlier state"},
    {"lint", add_lint_command, "Check files before you publish them"},
    {"schema", add_schema_command, "Manage JSON Schemas for configs"},
    {"secret", add_secret_command, "Encrypt and decrypt individual values"},
};

constexpr CommandSpec kChangeCommands[] = {
    {"change", add_change_command, "Review, roll out and stop changes"},
};

constexpr CommandSpec kReleaseCommands[] = {
    {"draft", add_draft_command, "Save changes without publishing them"},
    {"promote", add_promote_command, "Copy configs to another environment"},
    {"apply", add_apply_command, "Publish a directory or zip file"},
    {"export", add_export_command, "Write configs to a directory or zip file"},
    {"access", add_access_command, "Keep teams, roles and rules in files"},
    {"migrate", add_migrate_command, "Migrate from Apollo, Nacos and others"},
};

constexpr CommandSpec kClientCommands[] = {
    {"run", add_run_command, "Start a program with its configs"},
    {"agent", add_agent_command, "Keep files in sync with configs"},
    {"watch", add_watch_command, "Watch configs for changes"},
    {"instances", add_instances_command, "Show which clients read a config"},
};

constexpr CommandSpec kAdministrationCommands[] = {
    {"login", add_login_command, "Log in to a server"},
    {"user", add_user_command, "Manage users and roles; whoami, logout"},
    {"team", add_team_command, "Manage teams"},
    {"key", add_access_key_command, "Manage access keys"},
    {"env", add_env_command, "Manage environments"},
    {"app", add_app_command, "Manage applications and mappings"},
    {"notify", add_notify_command, "Manage notifications"},
    {"audit", add_audit_command, "Show the audit log"},
    {"ldap", add_ldap_command, "Troubleshoot LDAP login"},
    {"completion", add_completion_command, "Set up completion for bash or zsh"},
};

constexpr CommandSpec kServerCommands[] = {
    {"demo", add_demo_command, "Run a temporary node with sample data"},
    {"serve", add_serve_command, "Run a node"},
    {"node", add_node_command, "Check and maintain one node"},
    {"cluster", add_cluster_command, "Inspect and manage the node cluster"},
    {"backup", add_backup_command, "Create, verify and restore backups"},
    {"deploy", add_deploy_command, "Install and operate on hosts"},
    {"doctor", add_doctor_command, "Check the proxy in front of the nodes"},
};

constexpr CommandGroup kCommandGroups[] = {
    {"Configs", kConfigCommands},
    {"Changes", kChangeCommands},
    {"Releases", kReleaseCommands},
    {"Clients", kClientCommands},
    {"Administration", kAdministrationCommands},
    {"Servers", kServerCommands},
};

// The client's tables are computed by the compiler. A reference to another command would link that command's libraries.
constexpr auto kClientReleaseCommands = [] {
  std::array<CommandSpec, std::size(kReleaseCommands) - 1> commands{};
  std::ranges::remove_copy(kReleaseCommands, commands.begin(), std::string_view("migrate"), &CommandSpec::name);
  return commands;
}();

constexpr auto kClientAdministrationCommands = [] {
  auto commands = std::to_array(kAdministrationCommands);
  std::ranges::find(commands, std::string_view("user"), &CommandSpec::name)->register_command = add_client_user_command;
  return commands;
}();

constexpr auto kServerCommandNames = [] {
  std::array<std::string_view, std::size(kServerCommands)> names{};
  std::ranges::transform(kServerCommands, names.begin(), &CommandSpec::name);
  return names;
}();

constexpr CommandGroup kClientCommandGroups[] = {
    {"Configs", kConfigCommands},
    {"Changes", kChangeCommands},
    {"Releases", kClientReleaseCommands},
    {"Clients", kClientCommands},
    {"Administration", kClientAdministrationCommands},
};

Error add_role_and_name_advice(Session& session, const CLI::App& command, Error error) {
  return add_name_suggestion(session, command, with_role_for_command(std::move(error), command));
}

bool has_emergency_role(Session& session, std::string_view environment) {
  const auto caller = session.call(contract::kWhoAmI);
  return caller && std::ranges::any_of(caller->grants, [&](const Grant& grant) {
           return grant_allows(grant, Permission::emergency) &&
                  (grant.scope.environment.empty() || grant.scope.environment == environment);
         });
}

ProgramSpec make_program_spec(std::string description, std::string quick_start, std::span<const CommandGroup> groups) {
  return {.description = std::move(description),
          .quick_start = std::move(quick_start),
          .groups = groups,
          .options_footer =
              "Verbs: add, list, show, set, delete. Also accepted: create, put, ls, get, update, remove, rm, revoke.\n"
              "A TIME is 2026-12-24, 2026-12-24T22:00 (local), 2026-12-24T22:00+01:00, or a duration: 30m, 24h, 7d.\n",
          .help_footer = "Every server has the documentation at /docs/: http://127.0.0.1:8848/docs/\n",
          .validate_scopes = validate_scope_args,
          .add_name_suggestion = add_role_and_name_advice,
          .may_use_emergency = has_emergency_role};
}

}  // namespace

int run_cli(int argc, char** argv) {
  set_language_from_env();
  return run_cli(
      argc, argv,
      make_program_spec("A distributed configuration center: server, command-line client and operations tool.",
                        "Start here:\n"
                        "  config-center demo                     try it with sample data; leaves nothing behind\n"
                        "  config-center serve                    or run your own node\n"
                        "  config-center login --username admin\n"
                        "  config-center publish dev/shop/application.yaml --file application.yaml",
                        kCommandGroups));
}

int run_client_cli(int argc, char** argv) {
  set_language_from_env();
  ProgramSpec program =
      make_program_spec(tr("The client of config-center. The commands for servers are in the full program."),
                        "Start here:\n"
                        "  config-center login --server https://config.example.com --username NAME\n"
                        "  config-center publish dev/shop/application.yaml --file application.yaml",
                        kClientCommandGroups);
  program.missing_commands = {"migrate", "user reset-password"};
  for (const std::string_view name : kServerCommandNames)
    program.missing_commands.emplace_back(name);
  return run_cli(argc, argv, program);
}

}  // namespace cc::cli
