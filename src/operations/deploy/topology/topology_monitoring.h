// Parses the `monitoring` section of a topology. Internal to src/operations/deploy.
#pragma once

#include "documents/settings/yaml_field_reader.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

void read_monitoring_section(YamlFieldReader& fields, MonitoringSpec& monitoring);

}  // namespace cc::deploy
