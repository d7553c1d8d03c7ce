// The section `monitoring` of a topology. Inside src/operations/deploy.
#pragma once

#include "operations/deploy/topology/topology.h"
#include "operations/deploy/topology/yaml_fields.h"

namespace cc::deploy {

void read_monitoring(YamlFields& fields, Monitoring& monitoring);

}  // namespace cc::deploy
