// A Secret with random values that are made only once.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/kubernetes/kubernetes_client.h"
#include "base/result.h"

namespace cc::agent {

// Creates the Secret with `labels` if it is missing, and gives each of `keys` that it lacks 64 random hexadecimal
// digits. Never changes a value, also if others do the same at the same time. Returns the keys that it has added.
Result<std::vector<std::string>> ensure_random_keys(KubernetesClient& client, const std::string& secret_name,
                                                    const std::vector<std::string>& keys,
                                                    const std::map<std::string, std::string>& labels);

}  // namespace cc::agent
