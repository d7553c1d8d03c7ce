#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/servers/deploy/move_backups.h"
#include "cli/session.h"

namespace cc::cli {

void add_deploy_command(CLI::App& root, Session& session) {
  CLI::App* group = add_command_group(root, "deploy", "Install and operate config-center on the hosts of a topology");
  group->footer(format_examples({"config-center deploy topology init --template three", "config-center deploy check",
                                 "config-center deploy apply --package config-center_" CC_VERSION "_amd64.deb",
                                 "config-center deploy verify"}));
  add_topology_command(*group, session);
  add_check_environment_command(*group, session);
  add_deploy_plan_command(*group, session);
  add_deploy_apply_command(*group, session);
  add_deploy_service_commands(*group, session);
  add_deploy_host_commands(*group, session);
  add_deploy_history_commands(*group, session);
  add_scale_command(*group, session);
  add_failover_command(*group, session);
  add_deploy_maintenance_command(*group, session);
  add_monitoring_command(*group, session);
  add_playground_command(*group, session);
  add_deploy_container_command(*group, session);
  add_kubernetes_command(*group, session);
  add_move_backups_command(*group, session);
}

}  // namespace cc::cli
