// The guards of a change: Prometheus queries or webhooks that report whether it causes problems.
#pragma once

#include <stop_token>
#include <string>

#include "base/result.h"
#include "model/changes/change.h"
#include "server/notifications/options.h"
#include "server/notifications/outbound_client.h"
#include "server/service/changes/guard.h"

namespace cc::rollout {

struct GuardVerdict {
  bool unhealthy = false;
  Error reason{};      // if `unhealthy`
  bool stops = false;  // Guard::stop_on_failure
};
// Not thread-safe.
class GuardClient {
 public:
  // Guards use the same proxy as receivers of notifications. They are subject to the same address restrictions, unless
  // the operator has listed their hosts.
  explicit GuardClient(const notifications::Options& options);

  // Asks all guards of the change, and returns the most severe verdict. If none reports a problem, fails if one gives
  // no valid response within 5 seconds, or has an address that is not allowed.
  // requires: change.steps
  Result<GuardVerdict> query(const Change& change, const encryption::Keyring& keyring, const std::stop_token& stop);

 private:
  Result<GuardVerdict> query_prometheus(const std::string& query, const service::GuardCredentials& guard,
                                        const std::stop_token& stop);
  Result<GuardVerdict> query_webhook(const Change& change, const service::GuardCredentials& guard,
                                     const std::stop_token& stop);

  const std::string allowed_hosts_;
  notifications::OutboundClient outgoing_;
};

}  // namespace cc::rollout
