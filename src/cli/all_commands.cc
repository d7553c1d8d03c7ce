#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/language.h"
#include "cli/typed_names.h"

namespace cc::cli {
namespace {

constexpr Command kConfigCommands[] = {
    {"publish", add_publish, "Publish a config from a file"},
    {"get", add_get, "Print a config or one value"},
    {"set", add_set, "Change individual values"},
    {"edit", add_edit, "Edit a config in your editor"},
    {"delete", add_delete, "Delete a config"},
    {"list", add_list, "List configs"},
    {"search", add_search, "Find text in configs"},
    {"history", add_history, "List changes and releases"},
    {"diff", add_diff, "Compare releases, files or environments"},
    {"explain", add_explain, "Show who set a value or a line"},
    {"rollback", add_rollback, "Roll back to an earlier state"},
    {"lint", add_lint, "Check files before you publish them"},
    {"schema", add_schema, "Manage JSON Schemas for configs"},
    {"secret", add_secret, "Encrypt and decrypt individual values"},
};

constexpr Command kReleaseCommands[] = {
    {"draft", add_draft, "Save changes without publishing them"},
    {"change", add_change, "Open and review change requests"},
    {"gray", add_gray, "Publish to some instances first"},
    {"promote", add_promote, "Copy configs to another environment"},
    {"apply", add_apply, "Publish a folder, or import configs"},
    {"export", add_export, "Write configs to a folder or a zip file"},
};

constexpr Command kClientCommands[] = {
    {"run", add_run, "Start a program with its configs"},
    {"agent", add_agent, "Keep files in sync with configs"},
    {"watch", add_watch, "Watch configs for changes"},
    {"instances", add_instances, "Show which clients read a config"},
};

constexpr Command kAdministrationCommands[] = {
    {"login", add_login, "Log in to a server"},
    {"user", add_user, "Manage users and roles; whoami, logout"},
    {"team", add_team, "Manage teams"},
    {"key", add_key, "Manage access keys"},
    {"env", add_env, "Manage environments"},
    {"app", add_app, "Manage applications and mappings"},
    {"notify", add_notify, "Manage notifications"},
    {"audit", add_audit, "Show the audit log"},
    {"ldap", add_ldap, "Troubleshoot LDAP login"},
    {"completion", add_completion, "Set up completion for bash or zsh"},
};

constexpr Command kServerCommands[] = {
    {"demo", add_demo, "Run a temporary node with sample data"},
    {"serve", add_serve, "Run a node"},
    {"node", add_node, "Check and maintain one node"},
    {"cluster", add_cluster, "Inspect and manage the node cluster"},
    {"backup", add_backup, "Create, verify and restore backups"},
    {"deploy", add_deploy, "Install and operate on hosts"},
    {"doctor", add_doctor, "Check the proxy in front of the nodes"},
};

constexpr CommandGroup kCommandGroups[] = {
    {"Configs", kConfigCommands}, {"Releases", kReleaseCommands},
    {"Clients", kClientCommands}, {"Administration", kAdministrationCommands},
    {"Servers", kServerCommands},
};

}  // namespace

int run(int argc, char** argv) {
  use_language_of_environment();
  return run(
      argc, argv,
      {.meaning = "A distributed configuration center: server, command-line client and operations tool.",
       .start = "Start here:\n"
                "  config-center demo                     try it with sample data; leaves nothing behind\n"
                "  config-center serve                    or run your own node\n"
                "  config-center login --username admin\n"
                "  config-center publish dev/shop/default/application.yaml --file application.yaml",
       .groups = kCommandGroups,
       .notes =
           "Verbs: add, list, show, set, delete. Also accepted: create, put, ls, get, update, remove, rm, revoke.\n"
           "A TIME is 2026-12-24, 2026-12-24T22:00 (local), 2026-12-24T22:00+01:00, or a duration: 30m, 24h, 7d.\n",
       .end = "Every server has the documentation at /docs/: http://127.0.0.1:8848/docs/\n",
       .check_places = check_typed_places,
       .with_meant_name = with_meant_name});
}

}  // namespace cc::cli
