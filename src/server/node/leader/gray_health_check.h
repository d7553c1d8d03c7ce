// The guard of a gray release: a Prometheus query or a webhook that reports whether the new content causes problems.
#pragma once

#include <stop_token>
#include <string>

#include "base/result.h"
#include "model/gray.h"
#include "server/notifications/options.h"
#include "server/notifications/outbound_client.h"
#include "server/service/gray/gray_guard.h"

namespace cc::node {

struct GuardVerdict {
  bool unhealthy = false;
  std::string reason;
};
// Not thread-safe.
class GuardClient {
 public:
  // Guards use the same proxy as receivers of notifications. They are subject to the same address restrictions, unless
  // the operator has listed their hosts.
  explicit GuardClient(const notifications::Options& options);

  // Returns an error if there is no valid response within 5 seconds, or if the guard's address is not allowed.
  // requires: steps.has_guard()
  Result<GuardVerdict> query(const GrayRelease& release, const service::GuardCredentials& guard,
                             const std::stop_token& stop);

 private:
  Result<GuardVerdict> query_prometheus(const GraySteps& steps, const service::GuardCredentials& guard,
                                        const std::stop_token& stop);
  Result<GuardVerdict> query_webhook(const GrayRelease& release, const service::GuardCredentials& guard,
                                     const std::stop_token& stop);

  const std::string allowed_hosts_;
  notifications::OutboundClient outgoing_;
};

}  // namespace cc::node
