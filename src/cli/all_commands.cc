#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/language.h"

namespace cc::cli {
namespace {

constexpr Command kCommands[] = {
    {"demo", add_demo},
    {"serve", add_serve},
    {"config", add_config},
    {"health", add_health},
    {"probe", add_probe},
    {"login", add_login},
    {"logout", add_logout},
    {"whoami", add_whoami},
    {"publish", add_publish},
    {"get", add_get},
    {"edit", add_edit},
    {"set", add_set},
    {"draft", add_draft},
    {"change", add_change},
    {"gray", add_gray},
    {"diff", add_diff},
    {"compare", add_compare},
    {"promote", add_promote},
    {"explain", add_explain},
    {"blame", add_blame},
    {"history", add_history},
    {"rollback", add_rollback},
    {"watch", add_watch},
    {"run", add_run},
    {"agent", add_agent},
    {"list", add_list},
    {"search", add_search},
    {"instances", add_instances},
    {"delete", add_delete},
    {"export", add_export},
    {"apply", add_apply},
    {"import", add_import},
    {"verify-import", add_verify_import},
    {"env", add_env},
    {"app", add_app},
    {"mapping", add_mapping},
    {"user", add_user},
    {"role", add_role},
    {"key", add_key},
    {"notify", add_notify},
    {"audit", add_audit},
    {"cluster", add_cluster},
    {"archive", add_archive},
    {"edge", add_edge},
    {"encryption", add_encryption},
    {"seal", add_seal},
    {"unseal", add_unseal},
    {"lint", add_lint},
    {"schema", add_schema},
    {"backup", add_backup},
    {"restore", add_restore},
    {"playground", add_playground},
    {"drill", add_drill},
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
    {"container", add_container},
    {"kubernetes", add_kubernetes},
    {"monitoring", add_monitoring},
    {"completion", add_completion},
    {"bench", add_bench},
    {"version", add_version},
};

}  // namespace

int run(int argc, char** argv) {
  use_language_of_environment();
  return run(argc, argv,
             {.meaning = "A distributed configuration center: the server, its command line, and the operator's tool.",
              .examples = "\nStart here:\n  config-center serve\n  config-center login --username admin\n"
                          "  config-center publish dev/shop/default/application.yaml --file application.yaml"
                          "\n\nEvery server has the documentation at /docs/: http://127.0.0.1:8848/docs/",
              .commands = kCommands});
}

}  // namespace cc::cli
