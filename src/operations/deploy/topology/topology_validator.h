// Checks that the parts of a topology fit together. For src/operations/deploy only, after the file was read.
#pragma once

#include "documents/settings/yaml_field_reader.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Adds errors to those from reading the file: unknown hosts, invalid names, invalid numbers of hosts, and ports that
// two components of a host would use.
void validate_topology(const Topology& topology, YamlErrorCollector& errors);

}  // namespace cc::deploy
