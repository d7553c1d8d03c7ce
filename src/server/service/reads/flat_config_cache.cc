#include "server/service/reads/flat_config_cache.h"

#include <optional>
#include <string>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "documents/formats/format.h"
#include "model/changes/overlay.h"
#include "server/service/context.h"
#include "server/service/response_queue.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/errors.h"
#include "server/service/secrets/secret_access.h"

namespace cc::service {
namespace {

// Includes the content of the release: when it is replaced, only this cache refers to it.
std::size_t flat_config_bytes(const FlatConfig& config) {
  std::size_t bytes =
      sizeof(FlatConfig) + config.release->content.size() + config.documents.size() * sizeof(FlatDocument);
  for (const FlatDocument& document : config.documents) {
    for (const FlatKeyValues* keys :
         {&document.keys, &document.import_directives, &document.empty_maps, &document.env_literals,
          document.spring_keys ? &*document.spring_keys : nullptr}) {
      if (keys == nullptr) continue;
      for (const auto& [key, value, type] : *keys)
        bytes += sizeof(FlatKeyValue) + key.size() + value.size();
    }
    for (const std::string& expression : document.profile_expressions)
      bytes += sizeof(std::string) + expression.size();
  }
  return bytes;
}

Result<FlatConfigPtr> make_flat_config(WorkerPools& workers, const ReleasePtr& release) {
  auto documents = flatten_config(release->format, release->content.unchecked_bytes());
  if (!documents) return fail(std::move(documents).error().with_context(release->address_text));
  FlatConfig config{.release = release, .documents = *std::move(documents)};
  config.memory_bytes = flat_config_bytes(config);
  constexpr std::size_t kAsyncFreeBytes = 256u << 10;
  if (config.memory_bytes < kAsyncFreeBytes) return std::make_shared<const FlatConfig>(std::move(config));
  return FlatConfigPtr(new FlatConfig(std::move(config)), [&workers](const FlatConfig* unused) {
    asio::post(workers.pool(WorkKind::config_read), [freed = std::unique_ptr<const FlatConfig>(unused)] {});
  });
}

}  // namespace

FlatConfigCache::ParseResultPtr FlatConfigCache::find(std::string_view key, const ReleasePtr& release) {
  const Entry* cached = configs_.find(key);
  return cached != nullptr && view::is_same_release(cached->release, release) ? cached->parse_result : nullptr;
}

void FlatConfigCache::store(std::string_view key, const ReleasePtr& release, const ParseResultPtr& parse_result) {
  const Entry* newer = configs_.find(key);
  if (newer != nullptr && newer->release->revision > release->revision) return;
  configs_.put(key, {.release = release, .parse_result = parse_result},
               *parse_result ? (**parse_result)->memory_bytes : sizeof(Entry) + release->content.size(),
               release->address.environment + '/' + release->address.application);
}

// A request begins only in its owner's turn. Otherwise an owner with a long queue would delay all others who need the
// same config.
Task<Result<>> FlatConfigCache::parse_once(ServiceContext& services, const RequestContext& ctx, std::string_view key,
                                           const ReleasePtr& release, const std::function<void()>& parse,
                                           ParseResultPtr& result) {
  const std::string release_key = release->address_text + release->etag;
  std::optional<ResponseQueueTicket> ticket;
  for (;;) {
    result = find(key, release);
    if (result) co_return Result<>{};
    if (const auto it = in_flight_.find(release_key); it != in_flight_.end()) {
      ticket.reset();
      const auto done = it->second;
      co_await done->async_wait(asio::as_tuple(asio::deferred));
    } else if (ticket) {
      break;
    } else {
      CO_TRYV(co_await ticket.emplace(services, ctx.quota_owner()).await_turn(ctx.deadline));
    }
  }
  struct InFlightGuard {
    FlatConfigCache& configs;
    const std::string& release_key;
    ~InFlightGuard() { configs.in_flight_.extract(release_key).mapped()->cancel(); }
  };
  in_flight_.emplace(release_key,
                     std::make_shared<asio::steady_timer>(services.io, asio::steady_timer::time_point::max()));
  const InFlightGuard guard{*this, release_key};
  CO_TRYV(co_await ticket->await_turn_and_run(parse));
  store(key, release, result);
  co_return Result<>{};
}

Task<Result<FlatConfigPtr>> FlatConfigCache::get_or_parse(ServiceContext& services, const RequestContext& ctx,
                                                          ReleasePtr release, WorkKind work_kind, bool should_store) {
  if (release->load_error) co_return fail(Error(*release->load_error));
  if (release->requires_reveal_permission() && !authorize_secret_reveal(ctx, release->address_text, release->number))
    co_return fail(errors::SecretNotOpened{.key = release->address_text});
  const std::string key = has_overlay_etag(*release) ? release->address_text + release->etag : release->address_text;
  ParseResultPtr result = find(key, release);
  if (result) co_return *result;
  const std::function<void()> parse = [&] {
    result = std::make_shared<const Result<FlatConfigPtr>>(make_flat_config(services.workers, release));
  };
  if (is_cheap_to_parse(release->content.unchecked_bytes())) {
    CO_TRYV(co_await run_with_cpu_budget(services, ctx, parse));
  } else if (work_kind == WorkKind::config_read && should_store) {
    CO_TRYV(co_await parse_once(services, ctx, key, release, parse, result));
    co_return *result;
  } else {
    CO_TRYV(co_await run_worker_job(services, ctx, work_kind, [&](const Deadline&) { parse(); }));
  }
  if (should_store) store(key, release, result);
  co_return *result;
}

}  // namespace cc::service
