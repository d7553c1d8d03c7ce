#include "server/api/probe/proxy_probe.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "net/grpc/http2.h"
#include "net/grpc/server.h"
#include "net/http/proxy/outer_url.h"
#include "net/http/proxy/proxy_hints.h"
#include "server/api/errors.h"

namespace cc::api::probe {
namespace {

constexpr std::chrono::minutes kChecksKept{10};
constexpr std::size_t kMaxCheckers = 64;
constexpr std::chrono::seconds kStreamTime{4};
constexpr long kMaxWaitingProbes = 16;  // of one thread: a waiting request cannot be evicted for other clients

std::string address_of_peer(const http::Request& request) {
  const std::string peer = request.peer();
  return peer.substr(0, peer.rfind(':'));
}

class ProxyProbe {
 public:
  ProxyProbe(service::Context& context, const HealthCheckers& checkers, const ProxyProbeOptions& options)
      : context_(context), checkers_(checkers), options_(options) {}

  Task<http::Response> operator()(http::Request& request) const {
    std::string report = boost::json::serialize(report_on(request));
    const bool streams = request.query("stream").has_value();
    if (!streams && !request.query("wait")) co_return respond(std::move(report));
    if (places_.use_count() > kMaxWaitingProbes)
      co_return http::Response::error(errors::TooManyProxyProbes{}, request.request_id);
    std::shared_ptr<const void> place = places_;
    const Mono until = request.begin_to_wait(streams ? context_.clock.now() + kStreamTime : Mono::max());
    if (streams) co_return stream_until(until, std::move(place));
    if (co_await sleep_until(context_, until)) co_return respond(std::move(report));
    co_return http::Response::error(errors::ProxyProbeInterrupted{}, request.request_id);
  }

 private:
  boost::json::object report_on(const http::Request& request) const {
    boost::json::array headers;
    for (const auto& header : request.all_headers())
      headers.emplace_back(lower(header.first));
    const bool knows_client = request.has_proxy_header || (request.from_trusted_proxy && http::names_client(request));
    const bool is_client = request.has_proxy_header || request.remote_address != address_of_peer(request);
    const auto period = parse_duration(request.query("checked").value_or("")).value_or(std::chrono::milliseconds(0));
    const auto checks =
        checkers_.since(context_.clock.now() - std::min<std::chrono::milliseconds>(period, kChecksKept), request);
    const std::string from = request.query("from").value_or("");
    return {
        {"nonce", random_id()},
        {"path", request.path()},
        {"headers", std::move(headers)},
        {"direct", from == request.peer()},
        {"is_own_address", knows_client && from.starts_with(request.remote_address + ":")},
        {"knows_client", knows_client},
        {"client_address", knows_client && is_client ? request.remote_address : ""},
        {"tls", http::came_over_tls(request)},
        {"outer_url", http::outer_url(request).text()},
        {"url_is_set", request.configured_url != nullptr},
        {"alone", context_.group->alone()},
        {"checked_by_peer", checks.by_peer},
        {"checked", checks.by_any},
        {"max_body", options_.max_body},
        {"max_wait_ms", options_.max_wait.count()},
        {"stream_ms", std::min<std::chrono::milliseconds>(kStreamTime, options_.max_wait).count()},
        {"grpc_settings", options_.serves_nacos ? to_base64url(grpc::server_settings(grpc::Limits().streams)) : ""}};
  }

  static http::Response respond(std::string report) {
    return http::Response::json(200, std::move(report)).header("Cache-Control", "no-store");
  }

  // False if the node stops before that.
  static Task<bool> sleep_until(service::Context& context, Mono until) {
    constexpr std::chrono::milliseconds kStep{250};
    asio::steady_timer timer(context.io);
    while (context.clock.now() < until && !context.stopping) {
      timer.expires_after(std::min<Mono::duration>(kStep, until - context.clock.now()));
      co_await timer.async_wait(asio::use_awaitable);
    }
    co_return !context.stopping;
  }

  static Task<> send_one_event(service::Context& context, Mono until, http::StreamWriter& writer) {
    if (!co_await writer.write("data: first\n\n")) co_return;
    co_await sleep_until(context, until);
    std::ignore = co_await writer.write("data: last\n\n");
  }

  http::Response stream_until(Mono until, std::shared_ptr<const void> place) const {
    http::Response response(200);
    response.header("Content-Type", "text/event-stream").header("Cache-Control", "no-cache, no-store, no-transform");
    response.stream([&context = context_, until, place = std::move(place)](http::StreamWriter& writer) {
      return send_one_event(context, until, writer);
    });
    return response;
  }

  service::Context& context_;
  const HealthCheckers& checkers_;
  ProxyProbeOptions options_;
  std::shared_ptr<char> places_ = std::make_shared<char>();  // each waiting request has a copy
};

}  // namespace

void HealthCheckers::note(const http::Request& check, Mono now) {
  if (check.path() != "/readyz" || http::names_client(check)) return;
  std::string address = address_of_peer(check);
  const std::scoped_lock lock(mutex_);
  std::erase_if(last_, [now](const auto& each) { return now - each.second > kChecksKept; });
  if (last_.size() < kMaxCheckers || last_.contains(address)) last_[std::move(address)] = now;
}

HealthCheckers::Checks HealthCheckers::since(Mono time, const http::Request& request) const {
  const std::string peer = address_of_peer(request);
  Checks checks;
  const std::scoped_lock lock(mutex_);
  for (const auto& [address, last] : last_) {
    if (last >= time) checks = {.by_peer = checks.by_peer || address == peer, .by_any = true};
  }
  return checks;
}

void add_proxy_probe(http::Router& router, service::Context& context, const HealthCheckers& checkers,
                     const ProxyProbeOptions& options) {
  using http::Method;
  const auto probe = std::make_shared<const ProxyProbe>(context, checkers, options);
  for (const Method method : {Method::get, Method::put, Method::post, Method::delete_})
    router.add(method, std::string(kProxyProbePath) + "{rest...}",
               [probe](http::Request& request) { return (*probe)(request); });
}

}  // namespace cc::api::probe
