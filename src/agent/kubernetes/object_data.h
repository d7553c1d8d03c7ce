// Makes the keys and values of a ConfigMap or Secret from configs.
#pragma once

#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/kubernetes/resource.h"
#include "agent/settings.h"
#include "base/result.h"

namespace cc::agent {

// Returns an error for a missing config, a secret config in a ConfigMap, two values with one key, and for all that
// Kubernetes would refuse. Placeholders never name variables of this process, which is not the application.
Result<ObjectData> render_object_data(const ObjectSettings& object, const ConfigSet& configs,
                                      const std::vector<std::string>& profiles);

}  // namespace cc::agent
