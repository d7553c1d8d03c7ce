// The installation of a command: its topology, secrets, records and hosts.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/text/table.h"
#include "cli/session.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/hosts/host_check.h"
#include "operations/deploy/hosts/verify.h"
#include "operations/deploy/steps/data_restore.h"
#include "operations/deploy/steps/deployment_lock.h"
#include "operations/deploy/steps/deployment_order.h"
#include "operations/deploy/steps/deployment_record.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/topology/node_ids.h"
#include "operations/deploy/topology/topology.h"

namespace cc::cli {

struct Installation {
  deploy::Topology topology;
  std::string text;  // content of the topology file
  Path folder;       // folder of the topology file
  deploy::Secrets secrets;
  deploy::Records records;
  deploy::NodeIds numbers;
  Path numbers_file;
  std::string latest_record;  // of the records, when the topology was read
  SystemClock clock;

  deploy::Hosts hosts() const;
};
// Opens an installation, and creates missing secrets.
Result<Installation> open_installation(const std::string& file);
// The same installation with another topology, which need not be in a file.
Result<Installation> with_text(const Installation& installation, const std::string& file, std::string text);

// Sets Site::left_out for the sites in `skipped` and for those with a host that cannot be reached, and adds a notice
// for each. carry_out(), plan_of() and verify_installation() then ignore their hosts. A site is left out as a whole: it
// would stop serving while its last observer restarts.
Result<> leave_out_sites(Session& session, Installation& installation, const std::vector<std::string>& skipped = {});
// open_installation() and leave_out_sites(), for a command that changes all hosts.
Result<Installation> open_reachable_installation(Session& session, const std::string& file,
                                                 const std::vector<std::string>& skipped = {});

// Returns a usage error with the first unknown site.
Result<> must_be_sites(const deploy::Topology& topology, const std::vector<std::string>& names);
// Returns a usage error with the first unknown host.
Result<> must_be_hosts(const deploy::Topology& topology, const std::vector<std::string>& names);

// The release of `package`; otherwise the release with this name, otherwise the last deployed one. Returns a usage
// error if there is none.
Result<deploy::Release> release_of(const Installation& installation, const std::string& package,
                                   const std::string& release = {});

// Executes stages under the lock, prints each step, and records the run. `text`: the recorded topology. Returns an
// error if a step failed, with the state after it.
struct Operation {
  std::string name;  // "deploy"
  std::string release, text;
  bool undo = true;
  bool whole = true;           // afterwards, the installation matches `text` and the release
  std::string lost_host = {};  // that is permanently lost; empty if there is none
};
Result<> carry_out(Session& session, const Installation& installation, const Operation& operation,
                   const deploy::Run& run, const deploy::Stages& stages);

// The operation after which the database is on other hosts, before the nodes use it.
inline constexpr std::string_view kMoveOfDatabase = "move database";

// Deploys a release and verifies the installation.
struct Deployment {
  std::string name = "deploy";
  std::string release;  // a release on the hosts; alternative to `package`
  std::string package;
  bool undo = true, overwrite = false, verify = true, check = true;
  bool backup = true;  // back up the nodes' states before a change of the release or the data
  // Restores this backup. Later changes are lost.
  std::optional<deploy::KeptBackup> data = {};
};
// The stages of the deployment, in their order. `work`: a local temporary folder that must exist until the end.
deploy::Stages stages_of(const Installation& installation, const deploy::Release& release, const deploy::Run& run,
                         const Deployment& deployment, const Path& work);
Result<> deploy_installation(Session& session, const Installation& installation, const Deployment& deployment);

// Checks all hosts in parallel. Returns the results in the order of the hosts. With `fix`, first fixes problems that
// are safe to fix. `release`: empty if no package is to be checked.
std::vector<deploy::CheckResult> check_all(const deploy::Topology& topology, const deploy::LocalFiles& local,
                                           const deploy::Release& release, bool fix);

// Prints the findings and returns conflict if the release cannot be deployed to the systems of the hosts. It is fast,
// and does not disturb a running installation. Hosts that cannot be reached are left to the steps.
Result<> must_suit_the_systems(Session& session, const deploy::Topology& topology, const deploy::Release& release);

// The changes that the stages would make on each host. Changes nothing.
Result<std::vector<deploy::Outcome>> plan_of(const Installation& installation, const deploy::Stages& stages);

// Verifies the installation, with additional probes, and prints the results. Returns conflict if a check failed.
Result<> verify_installation(Session& session, const Installation& installation,
                             const std::vector<deploy::Probe>& more = {});
Result<> print_findings(Session& session, const std::vector<deploy::CheckResult>& findings, bool all);

}  // namespace cc::cli
