// Shares failed logins and request counts through Redis, so that lockouts and rate limits apply across the cluster.
// Also shares revoked tokens, which thereby reach even a node that is cut off from its peers.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/clock.h"
#include "server/identity/login_lockout.h"
#include "server/identity/user_directory.h"
#include "server/node/settings/settings.h"
#include "server/redis/shared_counters.h"
#include "server/service/access/rate_limiter.h"

namespace cc::node {

class RedisLimitSync {
 public:
  // `on_revoked` is called for tokens that any node has revoked, on any thread. Arguments passed by reference must
  // outlive this object.
  RedisLimitSync(const redis::ConnectOptions& redis, const Settings& settings, identity::LoginLockout& lockout,
                 service::RateLimiterRegistry& rate_limiters,
                 std::function<void(const identity::RevokedTokens&)> on_revoked, const Clock& clock);

  void broadcast_revocations(const identity::RevokedTokens& revoked);  // thread-safe; does not block

 private:
  void on_login_failed(const std::string& subject, std::chrono::milliseconds ttl, bool fixed_window);
  void sync_request_counts();
  void sync_request_count(const std::string& limiter_name, service::RateLimiter& limiter);
  void on_redis_notice(const redis::Broadcast& notice);

  identity::LoginLockout& lockout_;
  service::RateLimiterRegistry& rate_limiters_;
  std::function<void(const identity::RevokedTokens&)> on_revoked_;
  const Clock& clock_;
  struct CounterSample {
    std::uint64_t total = 0;  // sum over all nodes
    SteadyTime sampled_at{};
  };
  std::map<std::string, CounterSample> last_samples_;  // requests by client; used only on the thread of counters_
  redis::SharedCounters counters_;                     // last member: its thread uses all of the above
};

}  // namespace cc::node
