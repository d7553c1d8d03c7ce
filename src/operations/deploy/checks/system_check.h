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

// `facts`: by the name of the host, without hosts that cannot be reached; those of gather_system_facts() are enough.
// `release`: empty if no package is to be checked.
std::vector<CheckResult> check_system(const Topology& topology, const Host& host,
                                      const std::map<std::string, HostFacts>& facts, const ProgramRelease& release);

}  // namespace cc::deploy
