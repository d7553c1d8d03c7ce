// Installs Grafana from the first source that the topology configures: a package file, the packages directory, or a
// repository.
#pragma once

#include <string>

#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Both require topology.grafana.
Step make_grafana_install_step(const Topology& topology);
// A script for Grafana's host that changes nothing. It fails with advice if the step could not get the package.
std::string grafana_package_source_check_script(const Topology& topology);

}  // namespace cc::deploy
