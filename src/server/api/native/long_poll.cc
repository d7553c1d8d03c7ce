#include "server/api/native/long_poll.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "contract/configs/watch.h"
#include "net/http/proxy/proxy_hints.h"
#include "server/api/authentication.h"
#include "server/api/native/errors.h"
#include "server/api/native/handler.h"
#include "server/api/native/responses.h"

namespace cc::api::native {
namespace {

constexpr std::chrono::seconds kHeartbeatInterval{15};  // then a comment is sent as a heartbeat
constexpr std::chrono::milliseconds kMinHeartbeatInterval{500};
constexpr std::size_t kChangesPerChunk = 256;  // limits the memory used for a slow client

// The changes of one revision are one step: only the last of them has the ID, so that a client that loses the stream in
// between receives all of them again.
std::string format_events(const std::vector<ReleasePtr>& releases) {
  std::string chunk;
  for (std::size_t i = 0; i < releases.size(); ++i) {
    const Release& release = *releases[i];
    const bool last = i + 1 == releases.size() || releases[i + 1]->revision != release.revision;
    if (last) chunk += fmt::format("id: {}\n", release.revision);
    chunk += fmt::format("event: {}\ndata: {}\n\n", release.deleted ? "deleted" : "published",
                         json::serialize(contract::to_json(to_watch_event(release))));
  }
  return chunk;
}

std::string next_chunk(service::Watch& watch) {
  const auto changes = watch.collect_changes(kChangesPerChunk);
  watch.advance_to(changes.resume_revision);
  for (const ReleasePtr& release : changes.releases)
    watch.wait_guard().record_notification(release->address_text);
  return changes.releases.empty() ? std::string(":\n\n") : format_events(changes.releases);
}

Task<> stream_events(service::ServiceContext& services, std::shared_ptr<service::Watch> watch,
                     SteadyTime::duration heartbeat_interval, SteadyTime end, http::StreamWriter& writer) {
  while (services.clock.now() < end) {
    const SteadyTime next_heartbeat = watch->clamp_deadline(std::min(end, services.clock.now() + heartbeat_interval));
    while (watch->arm_if_unchanged(next_heartbeat))
      co_await watch->async_wait();
    if (watch->is_server_stopping() || watch->error()) co_return;
    {
      std::string chunk = next_chunk(*watch);
      if (!service::is_fully_propagated(services))
        co_await service::await_propagation(services, services.view.revision());
      if (!co_await writer.write(std::move(chunk))) co_return;
    }
    // A client that reads as fast as possible must not block the thread for others.
    co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
  }
}

http::Response event_stream(service::ServiceContext& services, WatchParams params) {
  auto watch = std::make_shared<service::Watch>(services, std::move(params.session), std::move(params.instance),
                                                std::move(params.watch_keys), std::move(params.instance_wait));
  http::Response response(200);
  // A later event can have the checksums of a secret.
  response.add_header("Content-Type", "text/event-stream")
      .add_header("Cache-Control", "no-cache, no-store, no-transform");
  mark_response_if_stale(services, response);
  set_purged_revision_header(services, response);
  response.set_body_producer([&services, watch = std::move(watch), heartbeat_interval = params.heartbeat_interval,
                              end = params.deadline](http::StreamWriter& writer) {
    return stream_events(services, watch, heartbeat_interval, end, writer);
  });
  return response;
}

// A coroutine of its own, so that its variables are not part of the frame of a waiting client.
Task<http::Response> respond_to_watcher(service::ServiceContext& services, http::Request& request,
                                        service::Watch& watch, WatchResponseBuilder build_response) {
  if (watch.error()) co_return http::Response::error(*watch.error(), request.request_id);
  const Revision revision = services.view.revision();
  http::Response response = co_await build_response(services, request, watch);
  mark_response_if_stale(services, response);
  if (!service::is_fully_propagated(services)) co_await service::await_propagation(services, revision);
  co_return response;
}

// The frame of this coroutine is the memory cost of a waiting client: keep objects that can be freed earlier out of it.
Task<http::Response> wait_and_respond(service::ServiceContext& services, http::Request& request, WatchParams params,
                                      WatchResponseBuilder build_response) {
  service::Watch watch(services, std::move(params.session), std::move(params.instance), std::move(params.watch_keys),
                       std::move(params.instance_wait));
  params.deadline = watch.clamp_deadline(params.deadline);
  for (;;) {
    const SteadyTime deadline =
        params.required_revision
            ? std::min<SteadyTime>(params.deadline, services.clock.now() + kNodeStalenessCheckInterval)
            : params.deadline;
    while (watch.arm_if_unchanged(deadline))
      co_await watch.async_wait();
    if (deadline == params.deadline || services.clock.now() < deadline || watch.error()) break;
    if (services.raft_cluster->is_local_node_stale() || services.view.revision() < params.required_revision) break;
  }
  co_return co_await respond_to_watcher(services, request, watch, build_response);
}

// The caller's permissions can differ after the node has caught up.
Task<Result<>> catch_up(service::ServiceContext& services, const http::Request& request, const WatchParams& params) {
  const SteadyTime deadline = services.clock.now() + services.request_timeout;
  CO_TRYV(co_await service::await_consistency(services, params.session, deadline, params.consistency));
  CO_TRY(identity::CallerPtr caller,
         params.session->resolve_caller(services.user_directory, services.clock.wall_time()));
  co_return service::authorize_watch(services,
                                     {.caller = std::move(caller),
                                      .client_ip = request.remote_address,
                                      .request_id = request.request_id,
                                      .deadline = deadline},
                                     params.watch_keys);
}

Task<http::Response> catch_up_and_wait(service::ServiceContext& services, http::Request& request, WatchParams params,
                                       WatchResponseBuilder build_response, bool is_stream) {
  if (const auto caught_up = co_await catch_up(services, request, params); !caught_up)
    co_return finish_read(services, request, fail(caught_up.error()));
  if (is_stream) co_return event_stream(services, std::move(params));
  co_return co_await wait_and_respond(services, request, std::move(params), build_response);
}

// Heartbeats keep a stream open where a proxy limits its silence. Where it limits the whole response, as Envoy does,
// the stream ends in time, and the client continues with Last-Event-ID.
void start_stream(const service::ServiceContext& services, http::Request& request, WatchParams& params) {
  const SteadyTime now = services.clock.now();
  const auto allowed = http::proxy_long_poll_timeout(request);
  params.deadline = allowed ? now + *allowed : SteadyTime::max();
  params.heartbeat_interval =
      std::max<SteadyTime::duration>(request.start_long_poll(now + kHeartbeatInterval) - now, kMinHeartbeatInterval);
}

void record_wait(service::ServiceContext& services, const http::Request& request, bool is_stream, WatchParams& params) {
  using Kind = service::PollRequest::Kind;
  const auto& caller = params.session->resolve_caller(services.user_directory, services.clock.wall_time());
  if (!caller || params.has_timeline_mismatch) return;
  const Kind kind = is_stream ? Kind::subscription : params.is_long_poll ? Kind::long_poll : Kind::immediate;
  params.instance_wait.track(services, make_requester(request, **caller, kNativeProtocolName, params.instance),
                             params.watch_keys, kind);
}

}  // namespace

void set_purged_revision_header(const service::ServiceContext& services, http::Response& response) {
  if (services.purged_revision != 0)
    response.add_header(contract::kPurgedRevisionHeader, std::to_string(services.purged_revision));
}

bool accepts_event_stream(const http::Request& request) {
  return request.method != http::Method::head && request.header("Accept").contains("text/event-stream");
}

Result<std::chrono::milliseconds> parse_wait_duration(std::string_view text) {
  TRY(const std::chrono::milliseconds wait, parse_duration(text));
  if (wait < std::chrono::milliseconds::zero() || wait > service::kMaxWatchTimeout) {
    return fail(errors::WaitTooLong{.wait = text, .max = format_duration(service::kMaxWatchTimeout)});
  }
  return wait;
}

Result<Revision> parse_last_event_id(const http::Request& request) {
  const std::string_view id = trim(request.header("Last-Event-ID"));
  if (id.empty()) return 0;
  return parse_uint(id, "Last-Event-ID");
}

Task<http::Response> serve_watch(service::ServiceContext& services, http::Request& request, Result<WatchParams> params,
                                 WatchResponseBuilder build_response) {
  if (!params) return make_ready_task(http::Response::error(params.error(), request.request_id));
  const bool is_stream = accepts_event_stream(request);
  record_wait(services, request, is_stream, *params);
  if (is_stream) {
    start_stream(services, request, *params);
  } else {
    params->deadline = request.start_long_poll(params->deadline, {kEncryptedValuesHeader});
  }
  if (params->consistency.has_requirements())
    return catch_up_and_wait(services, request, *std::move(params), build_response, is_stream);
  if (is_stream) return make_ready_task(event_stream(services, *std::move(params)));
  return wait_and_respond(services, request, *std::move(params), build_response);
}

}  // namespace cc::api::native
