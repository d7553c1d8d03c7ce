// A Secret with random values that are generated only once.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/kubernetes/kubernetes_client.h"
#include "base/result.h"

namespace cc::agent {

// Creates the Secret with `labels` if necessary, and sets each missing key to 64 random hex digits. Returns the added
// keys. Blocks. Never overwrites a value, even with concurrent callers, because updates are conditional on the
// resourceVersion.
Result<std::vector<std::string>> generate_missing_secret_values(KubernetesClient& client,
                                                                const std::string& secret_name,
                                                                const std::vector<std::string>& keys,
                                                                const std::map<std::string, std::string>& labels);

}  // namespace cc::agent
