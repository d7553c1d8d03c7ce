// Checks what a deployment itself needs of the hosts, whatever the topology requires: a supported system, a package
// that runs on it, and versions of PostgreSQL and Redis that can replicate each other.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "operations/deploy/checks/host_check.h"
#include "operations/deploy/hosts/host_facts.h"
#include "operations/deploy/steps/program_release.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// `facts` is keyed by host name and omits unreachable hosts; the results of gather_system_facts() suffice. Pass an
// empty `release` to skip the package check.
std::vector<CheckResult> check_os_compatibility(const Topology& topology, const Host& host,
                                                const std::map<std::string, HostFacts>& facts,
                                                const ProgramRelease& release);

}  // namespace cc::deploy
