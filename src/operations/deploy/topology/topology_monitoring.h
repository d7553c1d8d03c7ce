// The section `monitoring` of a topology. Inside src/operations/deploy.
#pragma once

#include "documents/settings/yaml_fields.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

void read_monitoring_section(YamlFields& fields, MonitoringSpec& monitoring);

}  // namespace cc::run_deploy_apply
