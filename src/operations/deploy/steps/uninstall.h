// Removes an installation from its hosts, except for packages.
#pragma once

#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Requires stopped services. Restores files from before the first deployment and deletes the others. Also deletes the
// data unless `keep_data`.
Stage make_uninstall_stage(const Topology& topology, bool keep_data);

}  // namespace cc::deploy
