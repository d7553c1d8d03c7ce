#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"

namespace cc::cli {

void add_deploy(CLI::App& root, Session& session) {
  CLI::App* group = add_command(root, "deploy", "Install and operate config-center on the hosts of a topology")
                        ->require_subcommand(1);
  group->footer(examples({"config-center deploy topology init --template three", "config-center deploy check",
                          "config-center deploy apply --package config-center_" CC_VERSION "_amd64.deb",
                          "config-center deploy verify"}));
  add_topology(*group, session);
  add_check_environment(*group, session);
  add_plan(*group, session);
  add_deploy_apply(*group, session);
  add_services(*group, session);
  add_hosts(*group, session);
  add_deployments(*group, session);
  add_scale(*group, session);
  add_failover(*group, session);
  add_maintenance(*group, session);
  add_monitoring(*group, session);
  add_playground(*group, session);
  add_container(*group, session);
  add_kubernetes(*group, session);
}

}  // namespace cc::cli
