#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/language.h"
#include "cli/typed_names.h"

namespace cc::cli {
namespace {

constexpr Command kConfigCommands[] = {
    {"publish", add_publish},   {"get", add_get},         {"set", add_set},         {"edit", add_edit},
    {"delete", add_delete},     {"list", add_list},       {"search", add_search},   {"history", add_history},
    {"diff", add_diff},         {"compare", add_compare}, {"explain", add_explain}, {"blame", add_blame},
    {"rollback", add_rollback}, {"lint", add_lint},       {"schema", add_schema},   {"seal", add_seal},
    {"unseal", add_unseal},
};

constexpr Command kReleaseCommands[] = {
    {"draft", add_draft},
    {"change", add_change},
    {"gray", add_gray},
    {"promote", add_promote},
    {"apply", add_apply},
    {"import", add_import},
    {"verify-import", add_verify_import},
    {"export", add_export},
    {"watch", add_watch},
    {"run", add_run},
    {"agent", add_agent},
    {"instances", add_instances},
};

constexpr Command kAdministrationCommands[] = {
    {"login", add_login},     {"logout", add_logout}, {"whoami", add_whoami}, {"user", add_user},
    {"role", add_role},       {"key", add_key},       {"env", add_env},       {"app", add_app},
    {"mapping", add_mapping}, {"notify", add_notify}, {"audit", add_audit},   {"completion", add_completion},
    {"version", add_version},
};

constexpr Command kNodeCommands[] = {
    {"demo", add_demo},       {"serve", add_serve},     {"config", add_config},
    {"health", add_health},   {"probe", add_probe},     {"cluster", add_cluster},
    {"archive", add_archive}, {"edge", add_edge},       {"encryption", add_encryption},
    {"backup", add_backup},   {"restore", add_restore}, {"bench", add_bench},
};

constexpr Command kInstallationCommands[] = {
    {"playground", add_playground},
    {"topology", add_topology},
    {"check", add_check_environment},
    {"plan", add_plan},
    {"deploy", add_deploy},
    {"verify", add_verify},
    {"status start stop restart reload logs", add_services},
    {"scale", add_scale},
    {"failover", add_failover},
    {"maintenance", add_maintenance},
    {"exec diagnose destroy", add_hosts},
    {"deployment", add_deployment},
    {"drill", add_drill},
    {"monitoring", add_monitoring},
    {"container", add_container},
    {"kubernetes", add_kubernetes},
};

constexpr CommandGroup kCommandGroups[] = {
    {"Commands for configs", kConfigCommands},
    {"Commands for reviews, releases and clients", kReleaseCommands},
    {"Commands for users and administration", kAdministrationCommands},
    {"Commands for nodes", kNodeCommands},
    {"Commands for installations on hosts", kInstallationCommands},
};

}  // namespace

int run(int argc, char** argv) {
  use_language_of_environment();
  return run(
      argc, argv,
      {.meaning = "A distributed configuration center: the server, its command line, and the operator's tool.",
       .start = "Start here:\n"
                "  config-center demo                     try it with an example; leaves nothing behind\n"
                "  config-center serve                    or run your own node\n"
                "  config-center login --username admin\n"
                "  config-center publish dev/shop/default/application.yaml --file application.yaml",
       .groups = kCommandGroups,
       .notes =
           "Verbs: add, list, show, set, delete. Also accepted: create, put, ls, get, update, remove, rm, revoke.\n"
           "A TIME is 2026-12-24, 2026-12-24T22:00 (local), 2026-12-24T22:00+01:00, or a duration: 30m, 24h, 7d.\n"
           "Every server has the documentation at /docs/: http://127.0.0.1:8848/docs/\n",
       .check_places = check_typed_places,
       .with_meant_name = with_meant_name});
}

}  // namespace cc::cli
