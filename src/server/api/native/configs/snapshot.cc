// The one request of client libraries: docs/reference/client-protocol.md.
#include "server/service/reads/snapshot.h"

#include <algorithm>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/routes.h"
#include "server/api/session_cookie.h"
#include "server/service/cluster/errors.h"
#include "server/service/cluster/propagation.h"
#include "server/service/response_queue.h"

namespace cc::api::native {
namespace {

// The request of a program, from its arrival until its response.
class SnapshotPoll {
 public:
  SnapshotPoll(service::ServiceContext& services, http::Request& request) : services_(services), request_(request) {}

  Task<Result<http::Response>> run() {
    CO_TRY(ctx_, authenticate(services_, request_, RequestFingerprintSource::handler));
    CO_TRYV(decode_request(contract::kPollConfigSnapshot, request_, {}, &params_, ctx_));
    CO_TRY(const std::chrono::milliseconds wait,
           parse_wait_duration(params_.wait_timeout.empty() ? "0s" : params_.wait_timeout));
    const SteadyTime deadline = services_.clock.now() + wait;
    if (service::is_property_source_lookup_expensive(
            services_, ctx_, service::make_property_sources_request(services_, ctx_, params_)) &&
        request_.try_defer_to_background())
      co_return http::Response();
    // Only a node that has all changes can tell that the program's snapshot is not newer than its own.
    if (!params_.after_cursor.empty() && !service::parse_snapshot_cursor(services_, params_.after_cursor))
      CO_TRYV(co_await catch_up());
    const auto client_cursor = service::parse_snapshot_cursor(services_, params_.after_cursor);

    CO_TRYV(co_await take_snapshot());
    CO_TRYV(service::record_snapshot_apply_report(services_, ctx_, requester(), params_, snapshot_));
    if (params_.process && params_.process->is_goodbye) {
      // The goodbye must reach every record of the process, and no new content must be recorded as delivered.
      track_configs(service::PollRequest::Kind::immediate, service::PollRequest::kStaleRevisionSentinel);
      co_return http::Response(204);
    }
    if (client_cursor && wait.count() != 0 && client_cursor->release_hashes == snapshot_.cursor.release_hashes) {
      CO_TRY(const bool has_changed, co_await wait_for_change(*client_cursor, deadline));
      if (!has_changed) co_return http::Response(204);
    }
    co_return co_await respond();
  }

 private:
  service::Requester requester() const {
    service::Requester requester = make_requester(request_, *ctx_.caller, kNativeProtocolName, ctx_.instance);
    if (params_.process) requester.process = &*params_.process;
    return requester;
  }

  service::InstanceWaitGuard track_configs(service::PollRequest::Kind kind, Revision known_revision) {
    service::InstanceWaitGuard instance;
    std::vector<view::WatchKey> configs;
    for (std::string& address : service::snapshot_addresses(snapshot_))
      configs.push_back({.address = std::move(address), .after_revision = known_revision});
    instance.track(services_, requester(), configs, kind);
    service::track_future_configs(services_, ctx_, requester(), params_, snapshot_, instance);
    return instance;
  }

  Task<Result<>> take_snapshot() {
    auto snapshot = co_await service::take_config_snapshot(services_, ctx_, params_);
    if (!snapshot) service::record_snapshot_failure(services_, ctx_, requester(), params_, snapshot.error());
    CO_TRY(snapshot_, std::move(snapshot));
    co_return Result<>();
  }

  Task<Result<>> catch_up() {
    CO_TRY(const Authorization authorization, extract_authorization(services_, request_));
    CO_TRY(ctx_, co_await await_read_consistency(services_, ctx_, request_, authorization.header_value(),
                                                 {.linearizable = true}));
    co_return Result<>();
  }

  // Leaves the latest snapshot in snapshot_.
  Task<Result<bool>> wait_for_change(const service::SnapshotCursor& client_cursor, SteadyTime deadline) {
    deadline =
        request_.start_long_poll(deadline, {"X-Config-Instance", "X-Config-Labels", "User-Agent", "Accept-Encoding"});
    const SteadyTime started_at = services_.clock.now();
    service::Watch watch(services_, ctx_.session, ctx_.instance,
                         service::snapshot_watch_keys(services_, ctx_, params_, snapshot_),
                         track_configs(service::PollRequest::Kind::long_poll, snapshot_.view_revision));
    // The work that it has reported will be out of date when the wait ends.
    if (params_.process) params_.process = {.id = params_.process->id, .says_goodbye = params_.process->says_goodbye};
    for (;;) {
      snapshot_ = {};
      // A rollout that begins during the wait does not wake the instances that it leaves out.
      deadline = watch.clamp_deadline(deadline, started_at);
      const SteadyTime next_check = std::min<SteadyTime>(deadline, services_.clock.now() + kNodeStalenessCheckInterval);
      while (watch.arm_if_unchanged(next_check))
        co_await watch.async_wait();
      if (watch.error()) co_return fail(*watch.error());
      if (watch.is_server_stopping()) co_return fail(errors::NodeStoppingUseAnother{});
      if (watch.has_changes() || watch.caller() != ctx_.caller) {
        ctx_.caller = watch.caller();
        ctx_.deadline = services_.clock.now() + services_.request_timeout;
        CO_TRYV(co_await take_snapshot());
        if (snapshot_.cursor.release_hashes != client_cursor.release_hashes) co_return true;
        watch.advance_to(snapshot_.view_revision);
      }
      if (services_.clock.now() >= deadline || services_.raft_cluster->is_local_node_stale() ||
          services_.timeline_id != client_cursor.timeline_id)
        co_return false;
    }
  }

  Task<Result<http::Response>> respond() {
    const bool is_start = params_.applied_cursor.empty() && params_.refusal_reason.empty();
    service::record_instance_reads(services_, requester(), snapshot_.releases, is_start);
    // A wait records this by itself.
    if (params_.after_cursor.empty() && params_.wait_timeout.empty())
      record_future_reads(services_, request_, ctx_, *snapshot_.property_sources, kNativeProtocolName);
    const bool is_rollback = co_await service::includes_rollback(services_, ctx_, snapshot_, params_.applied_cursor);
    CachedBodySpec body{
        .cache_key = service::ResponseCacheKey("snapshot"),
        .quota_owner = ctx_.quota_owner(),
        .estimated_bytes = service::kMergeCostFactor *
                           service::estimate_merge_bytes(*snapshot_.property_sources, params_.resolve_placeholders),
        .build_body = [this, is_rollback] {
          return service::render_snapshot_json(ctx_, snapshot_, params_.resolve_placeholders, is_rollback);
        }};
    body.cache_key.add_parameter(params_.resolve_placeholders ? "resolved" : "")
        .add_parameter(is_rollback ? "rollback" : "")
        .append_key(snapshot_.property_sources->cache_key);
    body.cache_key.add_version(snapshot_.cursor.to_string());
    auto response = co_await make_cached_response(services_, request_, http::Response::json(200, {}), std::move(body));
    if (!service::is_fully_propagated(services_))
      co_await service::await_propagation(services_, snapshot_.cursor.revision);
    co_return response;
  }

  service::ServiceContext& services_;
  http::Request& request_;
  service::RequestContext ctx_;
  contract::ConfigSnapshotRequest params_;
  service::ConfigSnapshot snapshot_;
};

Task<http::Response> follow_configs(service::ServiceContext& services, http::Request& request) {
  SnapshotPoll poll(services, request);
  co_return finish_read(services, request, co_await poll.run());
}

}  // namespace

void add_snapshot_routes(RouteRegistry& routes) {
  routes.add_raw_route(
      contract::kPollConfigSnapshot,
      [&services = routes.services()](http::Request& request) { return follow_configs(services, request); },
      http::HandlerCost::bounded);
}

}  // namespace cc::api::native
