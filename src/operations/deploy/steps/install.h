// Installs packages of the system, and creates users and directories.
#pragma once

#include <string>
#include <vector>

#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The Debian packages that a host needs for its components.
std::vector<std::string> required_packages(const Topology& topology, const Host& host);

Stage make_install_stage(const Topology& topology);

}  // namespace cc::deploy
