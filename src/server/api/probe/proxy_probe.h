// /probes/proxy/…: tells `config-center doctor` how its request has arrived, so that it can judge the proxies in
// between. It needs no login, and so shows no address but the one that a trusted proxy has named as its client. Not
// part of /v1. The query can have:
//
//   from=ADDRESS:PORT   the client's end of its connection; if that is the node's peer, there is no proxy
//   checked=DURATION    for the report on health checks: how far back they count
//   wait                it is answered after the longest wait of a long poll
//   stream              the response is an event stream: one event at once, and its end after kStreamTime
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

// When each address has last asked this node for /readyz. Forgets it after ten minutes. Thread-safe.
class HealthCheckTracker {
 public:
  // Ignores a request that a proxy has made for one of its clients.
  void record(const http::Request& request, SteadyTime now);
  // Whether the peer of the request, and whether any address, has checked since then.
  struct RecentChecks {
    bool from_peer = false, from_any_address = false;
  };
  RecentChecks checks_since(SteadyTime since, const http::Request& request) const;

 private:
  mutable Mutex mutex_;
  std::map<std::string, SteadyTime> last_check_at_ GUARDED_BY(mutex_);
};

// The settings of the node that doctor needs.
struct ProxyProbeOptions {
  std::uint64_t max_body_bytes = 0;
  std::chrono::milliseconds max_wait{};
  bool serves_nacos = false;
};

// `services` and `tracker` must outlive the router.
void add_proxy_probe(http::Router& router, service::ServiceContext& services, const HealthCheckTracker& tracker,
                     const ProxyProbeOptions& options);

}  // namespace cc::api::probe
