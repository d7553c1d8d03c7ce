// Finds the Redis primary and connects to it: the server in the settings, or the one that most Sentinels name,
// because some may not know about a failover yet. The server must confirm its role (ROLE): data that is written to a
// replica is lost.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/host_port.h"
#include "server/redis/connection.h"

namespace cc::redis {

struct ConnectOptions {
  HostAndPort address;  // used without Sentinels
  std::vector<HostAndPort> sentinels;
  std::string sentinel_primary_name;  // its name in the Sentinels
  std::string password, sentinel_password;
  TlsOptions tls = {};        // for all connections
  std::string username = {};  // for Redis, not for the Sentinels; empty: the default user
};

struct PrimaryConnection {
  Connection connection;
  std::vector<std::string> replica_endpoints;  // host:port, as reported by the primary
};

// Fails with unavailable, listing the error of each server that was tried.
Result<PrimaryConnection> connect_to_primary(const ConnectOptions& options, const CancellableTimeout& timeout);

// Fails if `redis` is no longer the primary. Unreachable Sentinels are not an error.
Result<> verify_primary(Connection& redis, const ConnectOptions& options, const CancellableTimeout& timeout);

}  // namespace cc::redis
