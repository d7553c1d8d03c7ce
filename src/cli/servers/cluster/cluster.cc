#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"

namespace cc::cli {

void add_cluster_command(CLI::App& root, Session& session) {
  CLI::App* group = add_command_group(
      root, "cluster", "Inspect and manage the node cluster (for application clusters, see config-center app cluster)");
  group->footer(format_examples({"config-center cluster status", "config-center cluster add 4@10.0.0.4:7848",
                                 "config-center cluster transfer 2"}));
  add_cluster_status_command(*group, session);
  add_cluster_membership_commands(*group, session);
  add_set_members_command(*group, session);
  add_cluster_recover_command(*group, session);
  add_probe_command(*group, session);
  add_archive_command(*group, session);
  add_edge_command(*group, session);
  add_encryption_command(*group, session);
}

}  // namespace cc::cli
