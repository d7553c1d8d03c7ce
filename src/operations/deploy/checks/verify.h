// Verifies an installation from its own hosts: each service, replication, quorum, and the nodes' state in the load
// balancers. It also writes, reads and waits for a probe (server/service/cluster/probes.h) through every entry point.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "operations/deploy/checks/host_check.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The exit status with which a probe reports a warning.
inline constexpr int kExitProbeWarning = 3;
// A script that runs as root on a host, and either succeeds or prints the problem.
struct HostProbe {
  std::string host;
  LocalizedMessage name;
  std::string script;
  bool exactly_one_must_pass = false;  // Applies across all probes with this name.
  std::string component = {};          // The component that it checks; empty for the installation as a whole.
};
std::vector<HostProbe> make_verification_probes(const Topology& topology, const Secrets& secrets);
// The probes that must succeed before the next host is changed: replication, quorum, each node reaches a leader, and
// the load balancers see the nodes. Each waits for some time, changes nothing, and is fast in a healthy installation.
std::vector<HostProbe> make_health_gate_probes(const Topology& topology, const Secrets& secrets);

// Runs the probes, one after the other on each host, with a result for each. Probes with exactly_one_must_pass share
// one result. An unreachable host fails once. Calls `on_progress` after each result, from several threads, one call at
// a time.
std::vector<CheckResult> run_probes(
    const HostContext& hosts, const std::vector<HostProbe>& probes, const std::function<void()>& on_progress = [] {});

}  // namespace cc::deploy
