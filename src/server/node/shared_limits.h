// Counters that all nodes share in Redis: failed logins, so that a lockout applies on all nodes; requests, so that a
// limit applies to the whole group; and revoked tokens, which also reach a node that has no connection to the group.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/clock.h"
#include "server/identity/lockout.h"
#include "server/identity/user_directory.h"
#include "server/node/settings/settings.h"
#include "server/redis/shared_counters.h"
#include "server/service/access/rate_limits.h"

namespace cc::node {

class SharedLimits {
 public:
  // `revoke` is called for tokens that any node has revoked, on any thread. Arguments passed by reference must
  // outlive this object.
  SharedLimits(const redis::Servers& redis, const Settings& settings, identity::Lockout& lockout,
               service::RateLimiters& rates, std::function<void(const identity::RevokedTokens&)> revoke,
               const Clock& clock);

  void announce(const identity::RevokedTokens& revoked);  // thread-safe; does not block

 private:
  void failed(const std::string& who, std::chrono::milliseconds keep, bool from_first);
  void count_requests();
  void count_requests_of(const std::string& name, service::RateLimiter& rate);
  void notice_received(const redis::Notice& notice);

  identity::Lockout& lockout_;
  service::RateLimiters& rates_;
  std::function<void(const identity::RevokedTokens&)> revoke_;
  const Clock& clock_;
  struct Seen {
    std::uint64_t total = 0;  // sum over all nodes
    Mono at{};
  };
  std::map<std::string, Seen> seen_;  // requests by client; used only on the thread of counters_
  redis::SharedCounters counters_;    // last member: its thread uses all of the above
};

}  // namespace cc::node
