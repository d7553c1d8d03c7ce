#include "server/api/probe/proxy_probe.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "net/grpc/http2_session.h"
#include "net/grpc/server.h"
#include "net/http/proxy/external_url.h"
#include "net/http/proxy/proxy_hints.h"
#include "server/api/errors.h"

namespace cc::api::probe {
namespace {

constexpr std::chrono::minutes kCheckRetention{10};
constexpr std::size_t kMaxCheckers = 64;
constexpr std::chrono::seconds kStreamTime{4};
constexpr long kMaxWaitingProbes = 16;  // of one thread: a waiting request cannot be evicted for other clients

std::string peer_ip(const http::Request& request) {
  const std::string peer = request.peer_endpoint();
  return peer.substr(0, peer.rfind(':'));
}

class ProxyProbe {
 public:
  ProxyProbe(service::ServiceContext& services, const HealthCheckTracker& tracker, const ProxyProbeOptions& options)
      : services_(services), tracker_(tracker), options_(options) {}

  Task<http::Response> operator()(http::Request& request) const {
    std::string report = boost::json::serialize(build_report(request));
    const bool streams = request.query_param("stream").has_value();
    if (!streams && !request.query_param("wait")) co_return respond(std::move(report));
    if (slots_.use_count() > kMaxWaitingProbes)
      co_return http::Response::error(errors::TooManyProxyProbes{}, request.request_id);
    std::shared_ptr<const void> slot = slots_;
    const SteadyTime deadline =
        request.start_long_poll(streams ? services_.clock.now() + kStreamTime : SteadyTime::max());
    if (streams) co_return stream_until(deadline, std::move(slot));
    if (co_await sleep_until(services_, deadline)) co_return respond(std::move(report));
    co_return http::Response::error(errors::ProxyProbeInterrupted{}, request.request_id);
  }

 private:
  boost::json::object build_report(const http::Request& request) const {
    boost::json::array headers;
    for (const auto& header : request.all_headers())
      headers.emplace_back(to_ascii_lower(header.first));
    const bool knows_client =
        request.uses_proxy_protocol || (request.from_trusted_proxy && http::has_forwarded_header(request));
    const bool is_client = request.uses_proxy_protocol || request.remote_address != peer_ip(request);
    const auto period =
        parse_duration(request.query_param("checked").value_or("")).value_or(std::chrono::milliseconds(0));
    const auto checks = tracker_.checks_since(
        services_.clock.now() - std::min<std::chrono::milliseconds>(period, kCheckRetention), request);
    const std::string from = request.query_param("from").value_or("");
    return {
        {"nonce", random_id()},
        {"path", request.path()},
        {"headers", std::move(headers)},
        {"direct", from == request.peer_endpoint()},
        {"is_own_address", knows_client && from.starts_with(request.remote_address + ":")},
        {"knows_client", knows_client},
        {"client_address", knows_client && is_client ? request.remote_address : ""},
        {"tls", http::is_https_request(request)},
        {"outer_url", http::resolve_external_url(request).to_string()},
        {"url_is_set", request.configured_external_url != nullptr},
        {"alone", services_.raft_cluster->is_single_node()},
        {"checked_by_peer", checks.seen_from_requester},
        {"checked", checks.seen_from_any_address},
        {"max_body", options_.max_body_bytes},
        {"max_wait_ms", options_.max_long_poll_wait.count()},
        {"stream_ms", std::min<std::chrono::milliseconds>(kStreamTime, options_.max_long_poll_wait).count()},
        {"grpc_settings",
         options_.serves_nacos ? to_base64url(grpc::encode_server_settings(grpc::ServerLimits().max_streams)) : ""}};
  }

  static http::Response respond(std::string report) {
    return http::Response::json(200, std::move(report)).add_header("Cache-Control", "no-store");
  }

  // False if the node stops before that.
  static Task<bool> sleep_until(service::ServiceContext& services, SteadyTime deadline) {
    constexpr std::chrono::milliseconds kStep{250};
    asio::steady_timer timer(services.io);
    while (services.clock.now() < deadline && !services.stopping) {
      timer.expires_after(std::min<SteadyTime::duration>(kStep, deadline - services.clock.now()));
      co_await timer.async_wait(asio::use_awaitable);
    }
    co_return !services.stopping;
  }

  static Task<> send_one_event(service::ServiceContext& services, SteadyTime deadline, http::StreamWriter& writer) {
    if (!co_await writer.write("data: first\n\n")) co_return;
    co_await sleep_until(services, deadline);
    std::ignore = co_await writer.write("data: last\n\n");
  }

  http::Response stream_until(SteadyTime deadline, std::shared_ptr<const void> slot) const {
    http::Response response(200);
    response.add_header("Content-Type", "text/event-stream")
        .add_header("Cache-Control", "no-cache, no-store, no-transform");
    response.set_body_producer([&services = services_, deadline, slot = std::move(slot)](http::StreamWriter& writer) {
      return send_one_event(services, deadline, writer);
    });
    return response;
  }

  service::ServiceContext& services_;
  const HealthCheckTracker& tracker_;
  ProxyProbeOptions options_;
  std::shared_ptr<char> slots_ = std::make_shared<char>();  // each waiting request has a copy
};

}  // namespace

void HealthCheckTracker::record(const http::Request& request, SteadyTime now) {
  if (request.path() != "/readyz" || http::has_forwarded_header(request)) return;
  std::string address = peer_ip(request);
  const MutexLock lock(mutex_);
  std::erase_if(last_check_at_, [now](const auto& entry) { return now - entry.second > kCheckRetention; });
  if (last_check_at_.size() < kMaxCheckers || last_check_at_.contains(address))
    last_check_at_[std::move(address)] = now;
}

HealthCheckTracker::RecentChecks HealthCheckTracker::checks_since(SteadyTime since,
                                                                  const http::Request& request) const {
  const std::string peer = peer_ip(request);
  RecentChecks checks;
  const MutexLock lock(mutex_);
  for (const auto& [address, last] : last_check_at_) {
    if (last >= since)
      checks = {.seen_from_requester = checks.seen_from_requester || address == peer, .seen_from_any_address = true};
  }
  return checks;
}

void add_proxy_probe_routes(http::Router& router, service::ServiceContext& services, const HealthCheckTracker& tracker,
                            const ProxyProbeOptions& options) {
  using http::Method;
  const auto probe = std::make_shared<const ProxyProbe>(services, tracker, options);
  for (const Method method : {Method::get, Method::put, Method::post, Method::delete_})
    router.add(method, std::string(kProxyProbePath) + "{rest...}",
               [probe](http::Request& request) { return (*probe)(request); });
}

}  // namespace cc::api::probe
