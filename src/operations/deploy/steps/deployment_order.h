// All stages from bare hosts to a running installation. Steps that are already done are skipped.
#pragma once

#include <optional>
#include <string_view>

#include "base/system/file.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/data_restore.h"
#include "operations/deploy/steps/program_version.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/steps/systemd_services.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

struct DesiredState {
  const Topology& topology;
  const Secrets& secrets;
  Release release;
  Run run;
  bool overwrite = false;                          // also files with manual changes
  bool backup = false;                             // back up the nodes' data first
  std::vector<std::uint64_t> needed_backups = {};  // the runs whose backups must not be deleted
  // Restore the nodes' data from this backup before they start. `work`: a temporary folder on the operator's machine
  // that must exist until the end.
  std::optional<KeptBackup> data = {};
  Path work = {};
  std::uint64_t last_restore = 0;  // of the earlier runs: see deployment_record.h
  bool waits_for_voters = true;    // restart a voter that works only while all others do
};

// Names of stages: that which stops services that no longer belong to their hosts, and that after which the primary of
// PostgreSQL can be used.
inline constexpr std::string_view kRemovedServicesStage = "no longer", kDatabaseRolesStage = "database roles";

// Installs packages and files, and starts the services in the order of their dependencies: the main site first,
// then one site after the other.
Stages stages_of(const DesiredState& desired);

// Without the steps on hosts of sites that are left out.
Stages without_left_out_sites(const Topology& topology, Stages stages);

// Start the inactive services; stop all in reverse order; restart them, one host after the other; or reload those that
// can. These stages have no undo.
Stages stages_to_start(const DesiredState& desired, const std::vector<Service>& services);
Stages stages_to_stop(const std::vector<Service>& services);
Stages stages_to_restart(const DesiredState& desired, const std::vector<Service>& services);
Stages stages_to_reload(const DesiredState& desired, const std::vector<Service>& services);

}  // namespace cc::deploy
