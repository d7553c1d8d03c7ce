// Renders the data of a ConfigMap or Secret from configs.
#pragma once

#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/kubernetes/resource.h"
#include "agent/settings.h"
#include "base/result.h"

namespace cc::agent {

// Fails on a missing config, a secret config in a ConfigMap, a duplicate key, or anything that Kubernetes would reject.
// Placeholders never resolve to environment variables, because the agent's environment is not the application's.
Result<KubeObjectData> render_object_data(const KubeObjectSettings& object_settings, const ConfigSet& configs,
                                          const std::vector<std::string>& profiles);

}  // namespace cc::agent
