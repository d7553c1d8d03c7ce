#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"

namespace cc::cli {

void add_node_command(CLI::App& root, Session& session) {
  CLI::App* group = add_command_group(root, "node", "Check and maintain one node");
  group->footer(format_examples(
      {"config-center node health --ready", "config-center node settings check /etc/config-center/config.yaml"}));
  add_health_command(*group, session);
  add_settings_command(*group, session);
  add_metrics_command(*group, session);
  add_node_maintenance_command(*group, session);
}

}  // namespace cc::cli
