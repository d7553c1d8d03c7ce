// What other parts of a deployment need to know about Redis and the Sentinels: names and paths of Debian's packages.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

inline constexpr std::string_view kCacheUnitName = "redis-server.service";
inline constexpr std::string_view kSentinelUnitName = "redis-sentinel.service";

// Whether Redis and the Sentinels accept only TLS.
bool uses_tls(const Topology& topology, const CacheSpec& cache);

// The variables that `redis_cli` of scripts/redis.sh needs for the server or sentinel on this port.
ShellVariables redis_shell_variables(const Topology& topology, const Secrets& secrets, Port port);

// Switches the files that Redis and the Sentinels rewrite themselves to TLS or back to plain TCP. Stops their service;
// the next stage starts it.
Stage make_cache_tls_stage(const Topology& topology, const DeploymentRun& run);

// The variables that scripts/cache_roles.sh needs on this host.
ShellVariables cache_role_shell_variables(const Topology& topology, const Secrets& secrets, const Host& host);

// Gives new servers and Sentinels the primary that the other Sentinels have chosen, before their first start.
Stage make_cache_initial_roles_stage(const Topology& topology, const Secrets& secrets);

// Keeps the Sentinels from promoting a server whose major version is older than that of another.
Stage make_cache_replica_priority_stage(const Topology& topology, const Secrets& secrets);

// Applies the topology's memory limit, and the number of replicas that writes require, to running servers. Needed only
// with Sentinels, where the settings file is never rewritten by a deployment. Keeps a higher limit set by hand.
Stage make_cache_limits_stage(const Topology& topology, const Secrets& secrets, const DeploymentRun& run);

}  // namespace cc::deploy
