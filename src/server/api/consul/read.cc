#include "server/api/consul/read.h"

#include <algorithm>
#include <memory>
#include <new>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/consul/routes.h"
#include "server/api/untrusted_content.h"
#include "server/service/authorization.h"
#include "server/service/errors.h"
#include "server/service/reads/listing.h"
#include "server/service/response_queue.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/watch.h"

namespace cc::api::consul {
namespace {

constexpr std::string_view kKvPathPrefix = "/v1/kv/";

std::string value_json(const http::Request& request, const Release& release, bool pretty) {
  std::string json = "[";
  append_kv_pair(json, make_kv_pair(request.secret_access_log, release));
  json += ']';
  return pretty ? indent_json(json) : json;
}

Task<http::Response> cached_value_response(service::ServiceContext& services, http::Request& request,
                                           ReleasePtr release, bool pretty) {
  CachedBodySpec body{.cache_key = service::ResponseCacheKey(pretty ? "consul pretty value" : "consul value"),
                      .quota_owner = application_quota_owner(services, release->address),
                      .estimated_bytes = release->content.size(),
                      .build_body = [&] { return value_json(request, *release, pretty); }};
  body.cache_key.add_release(release.get());
  auto response = co_await make_cached_response(services, request, make_read_response(services, 200, release->revision),
                                                std::move(body));
  co_return response ? *std::move(response) : error_response(response.error());
}

Task<http::Response> value_response(service::ServiceContext& services, http::Request& request,
                                    const ReadOptions& read_options, ReleasePtr release) {
  if (read_options.raw) {
    http::Response response = make_read_response(services, 200, release->revision, "text/plain");
    response.add_header_lines(kSandboxHeaderLine).set_release_body(std::move(release));
    return make_ready_task(std::move(response));
  }
  if (is_worth_caching(request, release->content.size()))
    return cached_value_response(services, request, std::move(release), read_options.pretty);
  return make_ready_task(make_read_response(services, 200, release->revision)
                             .set_body(value_json(request, *release, read_options.pretty)));
}

// If no config can have this key, callers with any read permission get "not found".
Result<> authorize_read(service::ServiceContext& services, const service::RequestContext& ctx, std::string_view text) {
  if (text.empty()) return fail(Code::invalid_argument, "Missing key name");
  if (const auto address = ConfigAddress::parse(text); address)
    return service::authorize(services, ctx, Permission::read, AuditAction::config_read, *address);
  const ConfigAddressParts scope = split_config_address(text);
  return service::authorize_in_any_scope(services, ctx, Permission::read, AuditAction::config_read, scope.environment,
                                         scope.application);
}

// `index` is used for responses without their own index: for a missing key, and for all keys below a prefix.
Task<http::Response> respond_single(service::ServiceContext& services, const service::RequestContext& ctx,
                                    http::Request& request, const ReadOptions& read_options, Revision index) {
  const std::string_view key = requested_key(request);
  if (const auto allowed = authorize_read(services, ctx, key); !allowed)
    return make_ready_task(error_response(allowed.error()));
  ReleasePtr release = services.view.find(key, ctx.instance);
  if (!release || release->deleted) return make_ready_task(make_read_response(services, 404, index));
  auto revealed = service::reveal_release(services, ctx, std::move(release), service::Recipient::program);
  if (!revealed) return make_ready_task(error_response(revealed.error()));
  services.read_counts->add((*revealed)->address.environment);
  record_instance_read(services, request, ctx, **revealed, kProtocol.name);
  return value_response(services, request, read_options, *std::move(revealed));
}

Task<Result<http::Chunk>> next_pairs(service::ServiceContext& services, identity::QuotaOwner owner,
                                     std::shared_ptr<KvPairStream> pairs) {
  Result<http::Chunk> chunk;
  co_await services.workers.run(service::WorkKind::config_read, std::move(owner), [&] {
    try {
      chunk = pairs->next();
    } catch (const std::bad_alloc&) {
      chunk = fail(errors::RequestOutOfMemory{});
    }
  });
  co_return chunk;
}

// A result that is too large for the cache is streamed to each client.
Task<Result<http::Response>> stream_pairs(service::ServiceContext& services, identity::QuotaOwner owner,
                                          http::Request& request, http::Response response,
                                          service::ListedReleasesPtr releases, std::uint64_t max_content_bytes,
                                          bool pretty) {
  // The memory for one chunk and the config at its end: in Base64, and twice while it is indented.
  CO_TRYV(request.reserve_response_memory(http::Chunk::kTargetBytes + max_content_bytes / 3 * (pretty ? 12 : 4)));
  const auto pairs = std::make_shared<KvPairStream>(request.secret_access_log, *releases, pretty);
  co_return co_await http::make_chunked_response(
      std::move(response), [&services, owner, pairs] { return next_pairs(services, owner, pairs); });
}

std::string listing_json(const http::Request& request, const std::vector<view::PackedReleasePtr>& releases,
                         std::string_view prefix, const ReadOptions& read_options) {
  if (read_options.keys_only) {
    const std::string json = render_keys_json(releases, prefix, read_options.separator);
    return read_options.pretty ? indent_json(json) : json;
  }
  KvPairStream pairs(request.secret_access_log, releases, read_options.pretty);
  std::string json;
  for (bool last = false; !last;) {
    const http::Chunk chunk = pairs.next();
    json += chunk.bytes;
    last = chunk.is_last;
  }
  return json;
}

// The reader of a large directory gets records of its own only for the configs with an overlay.
void record_prefix_read(service::ServiceContext& services, const service::RequestContext& ctx,
                        const http::Request& request, const service::ConfigListing& listing) {
  const std::string_view prefix = requested_key(request);
  if (!service::should_record_instance_read(services, service::get_requester_id(ctx), ctx.instance.ring_position,
                                            prefix, services.view.prefix_generation(prefix),
                                            services.clock.wall_time()))
    return;
  service::Requester requester = make_requester(request, *ctx.caller, kProtocol.name, ctx.instance);
  requester.reads_consul_directories = true;
  if (listing.config_count <= service::kMaxTrackedConfigsPerPrefix) {
    service::record_instance_reads(services, requester, service::list_tracked_configs(services, *ctx.caller, prefix),
                                   !request.is_long_polling());
  } else {
    service::record_bulk_read(services, requester, prefix);
    const std::size_t count = std::min(listing.overlay_addresses.size(), service::kMaxTrackedConfigsPerPrefix);
    service::record_instance_reads(services, requester, std::span(listing.overlay_addresses).first(count),
                                   !request.is_long_polling());
  }
}

Task<http::Response> respond_listing(service::ServiceContext& services, service::RequestContext ctx,
                                     http::Request& request, ReadOptions read_options, Revision index) {
  const std::string_view prefix = requested_key(request);
  const service::ConfigListingPtr listing = service::get_config_listing(services, ctx, prefix);
  if (!read_options.keys_only && listing->content_bytes > services.limits.max_transfer_bytes) {
    co_return error_response(
        {Code::exhausted,
         fmt::format("There are {} below this prefix, and a response has at most {}: use a longer prefix",
                     format_byte_size(listing->content_bytes), format_byte_size(services.limits.max_transfer_bytes)),
         boost::json::serialize(boost::json::object{{"limit_bytes", services.limits.max_transfer_bytes}})});
  }
  const bool is_empty = listing->config_count == 0 && !(read_options.keys_only && prefix.empty());
  http::Response response = make_read_response(services, is_empty ? 404 : 200, index);
  if (listing->is_filtered_by_permissions) response.add_header("X-Consul-Results-Filtered-By-Acls", "true");
  if (is_empty) co_return response;
  if (!read_options.keys_only) {
    if (const auto revealed = service::reveal_listing(services, ctx, *listing); !revealed)
      co_return error_response(revealed.error());
    record_prefix_read(services, ctx, request, *listing);
  }

  service::ResponseCacheKey key(read_options.keys_only ? "consul keys" : "consul values");
  key.add_parameter(read_options.pretty ? "pretty" : "")
      .add_parameter(read_options.keys_only ? read_options.separator : "")
      .append_key(listing->cache_key);
  if (try_set_cached_body(services, request, key, response)) co_return response;
  const service::ListedReleasesPtr releases = service::get_listed_releases(services, ctx, prefix, *listing);
  const std::uint64_t bytes = listing->config_count * service::kEstimatedResponseBytesPerItem +
                              (read_options.keys_only ? 0 : listing->content_bytes / 3 * 4);
  Result<http::Response> result;
  if (read_options.keys_only || bytes < services.response_cache.max_entry_bytes() / 2) {
    result = co_await make_cached_response(
        services, request, std::move(response),
        {.cache_key = std::move(key), .quota_owner = ctx.quota_owner(), .estimated_bytes = bytes, .build_body = [&] {
           return listing_json(request, *releases, prefix, read_options);
         }});
  } else {
    result = co_await stream_pairs(services, ctx.quota_owner(), request, std::move(response), releases,
                                   listing->max_content_bytes, read_options.pretty);
  }
  co_return result ? *std::move(result) : error_response(result.error());
}

Task<http::Response> respond(service::ServiceContext& services, service::RequestContext ctx, http::Request& request,
                             Revision index) {
  ReadOptions read_options = parse_read_options(request);
  if (read_options.is_listing())
    return respond_listing(services, std::move(ctx), request, std::move(read_options), index);
  return respond_single(services, ctx, request, read_options, index);
}

// Consul's clients expect that no server returns an older value than another one has before.
Task<http::Response> respond_monotonically(service::ServiceContext& services, Task<http::Response> pending,
                                           view::WatchKey watch_key) {
  http::Response response = co_await std::move(pending);
  if (response.status == 200 || response.status == 404)
    co_await service::await_configs_propagated(services, {watch_key});
  co_return response;
}

// --- blocking queries ---

// A single key is watched alone. For a prefix every change in its environment ends the wait: clients such as Spring
// query one directory after the other, and would otherwise see a change only after the wait for an unchanged directory.
// A query that was already answered in this way waits only for changes below the prefix.
std::vector<view::WatchKey> make_watch_keys(const ServedQueryTracker& served_queries, const http::Request& request,
                                            std::uint64_t index) {
  const std::string_view key = requested_key(request);
  const bool is_listing = parse_read_options(request).is_listing();
  const std::size_t slash = key.find('/');
  const bool whole_environment = is_listing && slash != std::string_view::npos &&
                                 !served_queries.contains(ServedQueryTracker::compute_id(request));
  const std::string_view text = whole_environment ? key.substr(0, slash + 1) : key;
  std::vector<view::WatchKey> watch_keys;
  watch_keys.push_back({.address = std::string(text), .is_prefix = is_listing, .after_revision = index});
  return watch_keys;
}

// A client that lists only the names of keys gets no content.
service::InstanceWaitGuard make_instance_wait(service::ServiceContext& services, const service::RequestContext& ctx,
                                              const http::Request& request, Revision index) {
  service::InstanceWaitGuard wait;
  const ReadOptions read_options = parse_read_options(request);
  if (read_options.keys_only) return wait;
  service::Requester requester = make_requester(request, *ctx.caller, kProtocol.name, ctx.instance);
  requester.reads_consul_directories = read_options.is_listing();
  const view::WatchKey watch_key{
      .address = std::string(requested_key(request)), .is_prefix = read_options.is_listing(), .after_revision = index};
  wait.track(services, requester, std::span(&watch_key, 1), service::PollRequest::Kind::long_poll);
  return wait;
}

Task<http::Response> respond_now(service::ServiceContext& services, http::Request& request, service::SessionPtr session,
                                 const InstanceIdentity& instance, Revision index) {
  const auto& caller = session->resolve_caller(services.user_directory, services.clock.wall_time());
  if (!caller) return make_ready_task(error_response(caller.error()));
  service::RequestContext ctx = make_unauthenticated_context(services, request);
  ctx.caller = *caller;
  ctx.session = std::move(session);
  ctx.instance = instance;
  return respond(services, std::move(ctx), request, index);
}

// The frame of this coroutine is the memory cost of a waiting client: keep objects that can be freed earlier out of it.
Task<http::Response> wait_and_respond(service::ServiceContext& services, ServedQueryTracker& served_queries,
                                      ServedQueryTracker::QueryId query, http::Request& request,
                                      service::SessionPtr session, InstanceIdentity instance,
                                      std::vector<view::WatchKey> watch_keys, service::InstanceWaitGuard wait,
                                      SteadyTime deadline) {
  const Revision seen = watch_keys.front().after_revision;
  service::Watch watch(services, session, std::move(instance), std::move(watch_keys), std::move(wait));
  deadline = watch.clamp_deadline(deadline);
  while (watch.arm_if_unchanged(deadline))
    co_await watch.async_wait();
  if (watch.error()) co_return error_response(*watch.error());
  if (seen <= services.view.revision()) {
    const Revision revision = services.view.revision();
    const bool changed = watch.has_changes();
    http::Response response =
        co_await respond_now(services, request, std::move(session), watch.instance(), changed ? revision : seen);
    co_await service::await_propagation(services, revision);
    // Not for a missing directory: Spring keeps its index after a 404, and must get on to its other directories.
    if (changed && response.status == 200 && parse_read_options(request).is_listing()) served_queries.add(query);
    co_return response;
  }
  // After a read from another node, the client must not get older content from this one. An index that is newer than
  // all nodes comes from another server; the index of the response corrects it.
  if (const auto fresh = co_await service::await_client_revision(services, session, seen); !fresh)
    co_return error_response(fresh.error());
  co_return co_await respond_now(services, request, std::move(session), watch.instance(), services.view.revision());
}

Task<http::Response> respond_or_wait(service::ServiceContext& services, ServedQueryTracker& served_queries,
                                     http::Request& request, service::RequestContext ctx, BlockingQuery blocking) {
  if (blocking.index == 0) {
    Task<http::Response> pending = respond(services, std::move(ctx), request, services.view.revision());
    if (service::is_fully_propagated(services)) return pending;
    return respond_monotonically(
        services, std::move(pending),
        {.address = std::string(requested_key(request)), .is_prefix = parse_read_options(request).is_listing()});
  }
  if (!parse_read_options(request).is_listing()) {
    if (const auto allowed = authorize_read(services, ctx, requested_key(request)); !allowed)
      return make_ready_task(error_response(allowed.error()));
  } else if (!ctx.caller->has_permission_anywhere(Permission::read)) {
    return respond(services, std::move(ctx), request, services.view.revision());
  }
  const ServedQueryTracker::QueryId query = ServedQueryTracker::compute_id(request);
  std::vector<view::WatchKey> watch_keys = make_watch_keys(served_queries, request, blocking.index);
  service::InstanceWaitGuard wait = make_instance_wait(services, ctx, request, blocking.index);
  // record_instance_read() needs these headers at the end.
  const SteadyTime deadline =
      request.start_long_poll(services.clock.now() + blocking.wait_time, {"User-Agent", "X-Config-Instance"});
  return wait_and_respond(services, served_queries, query, request, std::move(ctx.session), std::move(ctx.instance),
                          std::move(watch_keys), std::move(wait), deadline);
}

Task<http::Response> catch_up_and_respond(service::ServiceContext& services, ServedQueryTracker& served_queries,
                                          http::Request& request, service::RequestContext ctx, BlockingQuery blocking) {
  {
    const std::string authorization = extract_authorization(request);
    auto refreshed =
        co_await await_read_consistency(services, std::move(ctx), request, authorization, {.linearizable = true});
    if (!refreshed) co_return error_response(refreshed.error());
    ctx = *std::move(refreshed);
  }
  co_return co_await respond_or_wait(services, served_queries, request, std::move(ctx), blocking);
}

bool is_slow_read(service::ServiceContext& services, const ServedQueryTracker& served_queries,
                  const service::RequestContext& ctx, const http::Request& request, BlockingQuery blocking) {
  const ReadOptions read_options = parse_read_options(request);
  if (!read_options.is_listing()) return false;
  if (service::is_listing_expensive(services, ctx, requested_key(request))) return true;
  // Each new separator needs the keys to be listed again.
  constexpr std::size_t kFewKeys = 128;
  const bool is_usual = read_options.separator.empty() || read_options.separator == "/";
  if (!is_usual && service::get_config_listing(services, ctx, requested_key(request))->config_count > kFewKeys)
    return true;
  return blocking.index != 0 &&
         !services.view.is_cheap_to_scan(make_watch_keys(served_queries, request, blocking.index));
}

}  // namespace

Task<http::Response> handle_get(service::ServiceContext& services, ServedQueryTracker& served_queries,
                                http::Request& request) {
  if (const auto served = validate_namespace_parameters(request); !served)
    return make_ready_task(error_response(served.error()));
  const std::string authorization = extract_authorization(request);
  const std::string_view path = request.path();
  if (path.size() == request.target.size() && path.starts_with(kKvPathPrefix) && !path.contains('%')) {
    if (ReleasePtr release =
            try_fast_read(services, request, path.substr(kKvPathPrefix.size()), authorization, kProtocol.name)) {
      Task<http::Response> pending = value_response(services, request, {}, std::move(release));
      if (service::is_fully_propagated(services)) return pending;
      return respond_monotonically(services, std::move(pending),
                                   {.address = std::string(path.substr(kKvPathPrefix.size()))});
    }
  }
  if (!request.path_params.empty()) request.path_params.front() = collapse_slashes(requested_key(request));
  auto ctx = authenticate(services, request, authorization);
  if (!ctx) return make_ready_task(auth_error_response(ctx.error()));
  const auto blocking = parse_blocking_query(request);
  if (!blocking) return make_ready_task(error_response(blocking.error()));
  const auto consistency = parse_consistency(request);
  if (!consistency) return make_ready_task(error_response(consistency.error()));
  if (is_slow_read(services, served_queries, *ctx, request, *blocking) && request.try_defer_to_background())
    return make_ready_task({});
  if (consistency->linearizable)
    return catch_up_and_respond(services, served_queries, request, *std::move(ctx), *blocking);
  return respond_or_wait(services, served_queries, request, *std::move(ctx), *blocking);
}

}  // namespace cc::api::consul
