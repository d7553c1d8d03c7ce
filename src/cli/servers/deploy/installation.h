// The installation that a `deploy` command works on: its topology, secrets, records and hosts.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/deadline.h"
#include "base/clock.h"
#include "base/text/table.h"
#include "cli/session.h"
#include "operations/deploy/checks/host_check.h"
#include "operations/deploy/checks/verify.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/data_restore.h"
#include "operations/deploy/steps/deployment_history.h"
#include "operations/deploy/steps/deployment_lock.h"
#include "operations/deploy/steps/deployment_stages.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/topology/node_ids.h"
#include "operations/deploy/topology/topology.h"

namespace CLI {
class App;
}

namespace cc::cli {

struct Installation {
  deploy::Topology topology;
  std::string topology_yaml;  // content of the topology file
  Path topology_dir;          // directory of the topology file
  deploy::Secrets secrets;
  deploy::DeploymentHistory history;
  deploy::NodeIdRegistry node_ids;
  Path node_ids_file;
  std::string latest_deployment_record;  // the latest deployment record when the topology was read
  SystemClock clock;

  Path secrets_dir() const { return topology_dir / topology.security.secrets_dir; }
  deploy::HostContext make_host_context() const;
  Deadline deadline_in(SteadyTime::duration timeout) const { return {clock, clock.now() + timeout}; }
};
// Opens an installation, and creates missing secrets.
Result<Installation> open_installation(const std::string& topology_file);
// Returns a copy with another topology, which need not be in a file.
Result<Installation> copy_with_topology(const Installation& installation, const std::string& topology_file,
                                        std::string topology_yaml);

// Adds --skip-site, for a command that changes all hosts.
void add_skip_site_option(CLI::App& command, std::vector<std::string>& skipped_sites);
// Marks `skipped_sites` as skipped, and adds a notice for each. execute_deploy_operation(), dry_run_stages() and
// verify_installation() then ignore their hosts. Fails with unavailable if a host of another site cannot be reached. A
// site is skipped as a whole: it would stop serving while its last observer restarts.
Result<> skip_sites(Session& session, Installation& installation, const std::vector<std::string>& skipped_sites);
// open_installation() and skip_sites().
Result<Installation> open_installation_skipping_sites(Session& session, const std::string& topology_file,
                                                      const std::vector<std::string>& skipped_sites);

// Returns a usage error with the first unknown site.
Result<> validate_site_names(const deploy::Topology& topology, const std::vector<std::string>& names);
// Returns a usage error with the first unknown host.
Result<> validate_host_names(const deploy::Topology& topology, const std::vector<std::string>& names);

// Returns the release in `package_path`; otherwise the release `release_name`, otherwise the last deployed one. Returns
// a usage error if there is none.
Result<deploy::ProgramRelease> resolve_program_release(const Installation& installation,
                                                       const std::string& package_path,
                                                       const std::string& release_name = {});

struct DeployOperation {
  std::string name;  // "deploy"
  std::string release_name;
  bool roll_back_on_failure = true;
  bool is_full_deployment = true;  // afterwards, the installation matches its topology and the release
  std::string lost_host = {};      // a permanently lost host, if any
};
// Executes `stages` under the lock, prints each step, and records the run with the installation's topology. If a step
// fails, the error describes the resulting state.
Result<> execute_deploy_operation(Session& session, const Installation& installation, const DeployOperation& operation,
                                  const deploy::DeploymentRun& run, const deploy::Stages& stages);

// The operation after which the database is on other hosts, before the nodes use it.
inline constexpr std::string_view kMoveDatabaseOperationName = "move database";

struct DeploymentRequest {
  std::string operation_name = "deploy";
  std::string release_name;  // a release on the hosts; alternative to `package_path`
  std::string package_path;
  bool roll_back_on_failure = true, overwrite = false, verify = true, run_preflight = true;
  bool create_backup = true;  // back up the nodes' states before a change of the release or the data
  // Restores this backup. Later changes are lost.
  std::optional<deploy::DataRestore> backup_to_restore = {};
};
// The stages of the deployment, in their order. `work_dir`: a local temporary directory that must exist until the end.
deploy::Stages build_deployment_stages(const Installation& installation, const deploy::ProgramRelease& release,
                                       const deploy::DeploymentRun& run, const DeploymentRequest& request,
                                       const Path& work_dir);
// Deploys a release and verifies the installation.
Result<> deploy_installation(Session& session, const Installation& installation, const DeploymentRequest& request);

// Checks all hosts in parallel. Returns the results in the order of the hosts. With `apply_fixes`, first fixes problems
// that are safe to fix. `release`: empty if no package is to be checked.
std::vector<deploy::CheckResult> run_preflight_checks(const deploy::Topology& topology,
                                                      const deploy::LocalFileContents& local_files,
                                                      const deploy::ProgramRelease& release, bool apply_fixes);

// Prints the findings and returns conflict if the release cannot be deployed to the systems of the hosts. It is fast,
// and does not disturb a running installation. Hosts that cannot be reached are left to the steps.
Result<> check_host_compatibility(Session& session, const deploy::Topology& topology,
                                  const deploy::ProgramRelease& release);

// The changes that the stages would make on each host. Changes nothing.
Result<std::vector<deploy::StepResult>> dry_run_stages(const Installation& installation, const deploy::Stages& stages);

std::vector<deploy::CheckResult> run_probes_with_progress(const Installation& installation,
                                                          const std::vector<deploy::HostProbe>& probes);
// Verifies the installation, with additional probes, and prints the results. Returns conflict if a check failed.
Result<> verify_installation(Session& session, const Installation& installation,
                             const std::vector<deploy::HostProbe>& extra_probes = {});
Result<> print_check_results(Session& session, const std::vector<deploy::CheckResult>& results, bool show_passed);

}  // namespace cc::cli
