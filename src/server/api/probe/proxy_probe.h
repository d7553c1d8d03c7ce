// /probes/proxy/… reports to `config-center doctor` how its request arrived, so that it can diagnose the proxies in
// between. It needs no login, so the only IP it reveals is the client IP reported by a trusted proxy. It is not part of
// /v1. Query parameters:
//
//   from=ADDRESS:PORT   the client's end of its connection; if that is the node's peer, there is no proxy
//   checked=DURATION    how far back to report health checks
//   wait                respond only after the maximum wait of a long poll
//   stream              respond with an event stream that sends one event immediately and ends after kStreamTime
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/mutex.h"
#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api::probe {

inline constexpr std::string_view kProxyProbePath = "/probes/proxy/";

// Remembers for ten minutes when each IP last requested /readyz from this node. Thread-safe.
class HealthCheckTracker {
 public:
  // Ignores a request that a proxy has made for one of its clients.
  void record(const http::Request& request, SteadyTime now);
  // Whether the request's peer, and whether anyone at all, has sent a health check in the period.
  struct RecentChecks {
    bool seen_from_requester = false, seen_from_any_address = false;
  };
  RecentChecks checks_since(SteadyTime since, const http::Request& request) const;

 private:
  mutable Mutex mutex_;
  std::map<std::string, SteadyTime> last_check_at_ GUARDED_BY(mutex_);
};

// The settings of the node that doctor needs.
struct ProxyProbeOptions {
  std::uint64_t max_body_bytes = 0;
  std::chrono::milliseconds max_long_poll_wait{};
  bool serves_nacos = false;
};

// `services` and `tracker` must outlive the router.
void add_proxy_probe_routes(http::Router& router, service::ServiceContext& services, const HealthCheckTracker& tracker,
                            const ProxyProbeOptions& options);

}  // namespace cc::api::probe
