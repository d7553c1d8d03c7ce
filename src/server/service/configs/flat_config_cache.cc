#include "server/service/configs/flat_config_cache.h"

#include <optional>
#include <string>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "documents/formats/format.h"
#include "model/gray.h"
#include "server/service/context.h"
#include "server/service/on_worker.h"
#include "server/service/response_work.h"
#include "server/service/secrets/errors.h"
#include "server/service/secrets/open_secrets.h"

namespace cc::service {
namespace {

// Includes the content of the release: when it is replaced, only this cache refers to it.
std::size_t size_of(const FlatConfig& config) {
  std::size_t bytes =
      sizeof(FlatConfig) + config.release->content.size() + config.documents.size() * sizeof(FlatDocument);
  for (const FlatDocument& document : config.documents) {
    for (const FlatKeys* keys : {&document.keys, &document.directives, &document.empty_maps}) {
      for (const auto& [key, value, type] : *keys)
        bytes += sizeof(FlatKey) + key.size() + value.size();
    }
    for (const std::string& expression : document.on_profile)
      bytes += sizeof(std::string) + expression.size();
  }
  return bytes;
}

Result<FlatConfigPtr> make_flat_config(Workers& workers, const ReleasePtr& release) {
  auto documents = flatten(release->format, release->content.unguarded());
  if (!documents) return fail(std::move(documents).error().with_context(release->key_text));
  FlatConfig config{.release = release, .documents = *std::move(documents)};
  config.bytes = size_of(config);
  constexpr std::size_t kSlowToFree = 256u << 10;
  if (config.bytes < kSlowToFree) return std::make_shared<const FlatConfig>(std::move(config));
  return FlatConfigPtr(new FlatConfig(std::move(config)), [&workers](const FlatConfig* unused) {
    asio::post(workers.of(Work::read), [freed = std::unique_ptr<const FlatConfig>(unused)] {});
  });
}

}  // namespace

FlatConfigCache::Flattened FlatConfigCache::find(std::string_view key, const ReleasePtr& release) {
  const Kept* known = configs_.find(key);
  return known != nullptr && view::same(known->release, release) ? known->config : nullptr;
}

void FlatConfigCache::keep(std::string_view key, const ReleasePtr& release, const Flattened& config) {
  const Kept* newer = configs_.find(key);
  if (newer != nullptr && newer->release->revision > release->revision) return;
  configs_.put(key, {.release = release, .config = config},
               *config ? (**config)->bytes : sizeof(Kept) + release->content.size(),
               release->key.environment + '/' + release->key.application);
}

// A request begins only in its owner's turn. Otherwise an owner with a long queue would delay all others who need the
// same config.
Task<Result<>> FlatConfigCache::compute_once(Context& context, const Call& call, std::string_view key,
                                             const ReleasePtr& release, const std::function<void()>& parse,
                                             Flattened& made) {
  std::optional<ResponseTurn> turn;
  for (;;) {
    made = find(key, release);
    if (made) co_return Result<>{};
    if (const auto computing = computing_.find(release); computing != computing_.end()) {
      turn.reset();
      const auto done = computing->second;
      co_await done->async_wait(asio::as_tuple(asio::deferred));
    } else if (turn) {
      break;
    } else {
      CO_TRYV(co_await turn.emplace(context, call.owner()).wait(call.deadline));
    }
  }
  struct Computing {
    FlatConfigCache& configs;
    const ReleasePtr& release;
    ~Computing() { configs.computing_.extract(release).mapped()->cancel(); }
  };
  computing_.emplace(release, std::make_shared<asio::steady_timer>(context.io, asio::steady_timer::time_point::max()));
  const Computing computing{*this, release};
  CO_TRYV(co_await turn->run(parse));
  keep(key, release, made);
  co_return Result<>{};
}

Task<Result<FlatConfigPtr>> FlatConfigCache::get(Context& context, const Call& call, ReleasePtr release, Work work) {
  if (release->is_guarded() && !try_open(call, release->key_text, release->version))
    co_return fail(errors::SecretNotOpened{.key = release->key_text});
  const std::string key = is_given(*release) ? release->key_text + release->etag : release->key_text;
  Flattened made = find(key, release);
  if (made) co_return *made;
  const std::function<void()> parse = [&] {
    made = std::make_shared<const Result<FlatConfigPtr>>(make_flat_config(context.workers, release));
  };
  if (is_quick_to_parse(release->content.unguarded())) {
    CO_TRYV(co_await run_short_work(context, call, parse));
  } else if (work == Work::read) {
    CO_TRYV(co_await compute_once(context, call, key, release, parse, made));
    co_return *made;
  } else {
    CO_TRYV(co_await run_on_worker(context, call, work, [&](const Deadline&) { parse(); }));
  }
  keep(key, release, made);
  co_return *made;
}

}  // namespace cc::service
