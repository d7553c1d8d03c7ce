// The instances that read configs: GET /v1/instances of all servers.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/session.h"
#include "contract/cluster/instances.h"

namespace cc::cli {

// The parameter ?key= for a complete key, or ?prefix= for a part of one, or for "".
Result<contract::InstanceFilter> key_or_prefix(const std::string& where);

// Combines the instances of all servers. For an instance that has used several servers, the latest request counts.
Result<client::Received<std::vector<contract::Instance>>> known_instances(Session& session,
                                                                          const contract::InstanceFilter& where);

}  // namespace cc::cli
