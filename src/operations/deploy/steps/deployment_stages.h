// All stages from bare hosts to a running installation. Steps that are already done are skipped.
#pragma once

#include <optional>
#include <string_view>

#include "base/system/file.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/data_restore.h"
#include "operations/deploy/steps/program_release.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/steps/systemd_services.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

struct DesiredState {
  const Topology& topology;
  const Secrets& secrets;
  ProgramRelease release;
  DeploymentRun run;
  bool overwrite_manual_changes = false;
  bool take_backup = false;                                     // back up the nodes' data first
  std::vector<std::uint64_t> retained_backup_run_numbers = {};  // the runs whose backups must not be deleted
  // Restore the nodes' data from this backup before they start. `work_dir`: a temporary directory on the operator's
  // machine that must exist until the end.
  std::optional<DataRestore> restore_from = {};
  Path work_dir = {};
  std::uint64_t last_restore_run_number = 0;  // From earlier runs; see deployment_history.h.
  bool wait_for_voters = true;                // Restart a healthy voter only while all others are healthy.
};

// The first stage stops services that were removed from their hosts. After the second, the PostgreSQL primary is
// usable.
inline constexpr std::string_view kRemovedServicesStageName = "no longer", kDatabaseRolesStageName = "database roles";

// Installs packages and files, and starts the services in the order of their dependencies: the main site first,
// then one site after the other.
Stages make_deployment_stages(const DesiredState& desired);

// Removes the steps for hosts in skipped sites.
Stages remove_skipped_site_steps(const Topology& topology, Stages stages);

// Start the inactive services; stop all in reverse order; restart them, one host after the other; or reload those that
// can. These stages have no undo.
Stages make_start_stages(const DesiredState& desired, const std::vector<SystemdService>& services);
Stages make_stop_stages(const std::vector<SystemdService>& services);
Stages make_restart_stages(const DesiredState& desired, const std::vector<SystemdService>& services);
Stages make_reload_stages(const DesiredState& desired, const std::vector<SystemdService>& services);

}  // namespace cc::deploy
