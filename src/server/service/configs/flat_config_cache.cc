#include "server/service/configs/flat_config_cache.h"

#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "model/gray.h"
#include "server/service/context.h"
#include "server/service/on_worker.h"

namespace cc::service {
namespace {

// Parsing smaller configs takes less time than a change of threads.
constexpr std::size_t kLargeToFlatten = 16u << 10;

// Includes the content of the release: when it is replaced, only this cache refers to it.
std::size_t size_of(const FlatConfig& config) {
  std::size_t bytes = sizeof(FlatConfig) + config.release->content.size();
  for (const FlatDocument& document : config.documents) {
    for (const auto& [key, value, type] : document.keys)
      bytes += sizeof(FlatKey) + key.size() + value.size();
  }
  return bytes;
}

Result<FlatConfigPtr> make_flat_config(const ReleasePtr& release) {
  auto documents = flatten(release->format, release->content);
  if (!documents) return fail(std::move(documents).error().with_context(release->key_text));
  FlatConfig config{.release = release, .documents = *std::move(documents)};
  config.bytes = size_of(config);
  return std::make_shared<const FlatConfig>(std::move(config));
}

}  // namespace

FlatConfigCache::Flattened FlatConfigCache::find(std::string_view key, const ReleasePtr& release) {
  const Kept* known = configs_.find(key);
  return known != nullptr && view::same(known->release, release) ? known->config : nullptr;
}

Task<Result<FlatConfigCache::Flattened>> FlatConfigCache::compute(Context& context, const Call& call,
                                                                  const ReleasePtr& release) {
  struct Computing {
    FlatConfigCache& configs;
    const ReleasePtr& release;
    ~Computing() { configs.computing_.extract(release).mapped()->cancel(); }
  };
  computing_.emplace(release, std::make_shared<asio::steady_timer>(context.io, asio::steady_timer::time_point::max()));
  const Computing computing{*this, release};
  co_return co_await on_worker(context, call, Work::parse, [&](const Deadline&) -> Result<Flattened> {
    return std::make_shared<const Result<FlatConfigPtr>>(make_flat_config(release));
  });
}

Task<Result<FlatConfigPtr>> FlatConfigCache::get(Context& context, const Call& call, ReleasePtr release) {
  const std::string key = is_given(*release) ? release->key_text + release->etag : release->key_text;
  for (;;) {
    if (const Flattened known = find(key, release)) co_return *known;
    const auto computing = computing_.find(release);
    if (computing == computing_.end()) break;
    const auto done = computing->second;
    co_await done->async_wait(asio::as_tuple(asio::deferred));
  }
  Flattened made;
  if (release->content.size() < kLargeToFlatten) {
    made = std::make_shared<const Result<FlatConfigPtr>>(make_flat_config(release));
  } else {
    CO_TRY(made, co_await compute(context, call, release));
  }
  const Kept* newer = configs_.find(key);
  if (newer == nullptr || newer->release->revision <= release->revision)
    configs_.put(key, {.release = release, .config = made},
                 *made ? (**made)->bytes : sizeof(Kept) + release->content.size());
  co_return *made;
}

}  // namespace cc::service
