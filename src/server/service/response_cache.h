// Caches merged, encoded and compressed responses. Each is built once and shared by all clients and I/O threads.
//
//   CO_TRY(const ReleasePtr release, reveal_release(services, ctx, found, Recipient::program));  // on every request
//   ResponseCacheKey key("my format");
//   key.add_parameter(parameter).add_release(release.get());
//   const auto build = [&]() -> Result<CachedResponse> { return CachedResponse{encode(*release)}; };
//   CO_TRY(auto response, co_await get_or_build_response(services, ctx.owner(), key, release->content.size(), build));
//
// Nothing is ever invalidated. Each request first finds the releases that its caller may read now, and these form the
// key. This is safe as long as **the builder depends on nothing but what is in the key.** For HTTP responses, use
// api::make_cached_response(). See docs/decisions/0042-responses-are-built-once.md.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "server/identity/quota_owner.h"
#include "server/service/response_key.h"

namespace cc::service {

struct ServiceContext;

struct CachedResponse {
  std::string bytes;
  bool compressed = false;
};
using CachedResponsePtr = std::shared_ptr<const CachedResponse>;
// A builder may run on a worker, so it can refer to the caller's variables but not to the view. Its errors are cached
// too.
using ResponseBuilder = std::function<Result<CachedResponse>()>;

// Returns the response for `key`. On a miss, one request calls `builder` while all others with this key, on any thread,
// wait for it. The builder runs on a worker if `estimated_bytes` is at least kLargeResponseThresholdBytes. Work and
// memory are charged to `owner`. Fails with timeout if the owner's earlier jobs take longer than the request timeout.
Task<Result<CachedResponsePtr>> get_or_build_response(ServiceContext& services, const identity::QuotaOwner& owner,
                                                      const ResponseCacheKey& key, std::uint64_t estimated_bytes,
                                                      const ResponseBuilder& builder);
// Up to this size, encoding the content is about as fast as a lookup in a full cache.
inline constexpr std::size_t kCacheBypassThresholdBytes = 2048;
// Returns the cached response without waiting, or null if there is none or an error was cached.
CachedResponsePtr find_cached_response(ServiceContext& services, const ResponseCacheKey& key);

// The cache of one node. Thread-safe.
//
// When it is full, it evicts from the owner that uses the most bytes, with the CLOCK (second chance) algorithm. So a
// caller that floods it with distinct requests evicts only its own responses.
class ResponseCache {
 public:
  struct Entry;

  // The entries that one I/O thread has used recently, so that repeated lookups take no lock.
  struct ThreadCache {
    std::array<std::weak_ptr<Entry>, 4096> recent_entries;  // by the hash of the name
    std::atomic<std::uint64_t> hits = 0;
  };

  struct Stats {
    std::uint64_t hits = 0, misses = 0, evictions = 0;
    std::uint64_t used_bytes = 0, max_bytes = 0;
  };

  // Returns 1/16 of the memory limit, but at most 256 MiB.
  static std::size_t default_max_bytes();
  // `max_bytes` limits the total size of the responses and their keys.
  explicit ResponseCache(std::size_t max_bytes = default_max_bytes());
  ~ResponseCache();

  ThreadCache& add_thread_cache();  // valid as long as the cache
  // Larger responses are not stored. They are shared only by the requests that wait while they are built.
  std::size_t max_entry_bytes() const;
  // Returns true if clients are still receiving more than `max_bytes` of evicted responses. The memory of further
  // responses must then be accounted for individually.
  bool is_overcommitted() const;
  Stats stats() const;

 private:
  friend Task<Result<CachedResponsePtr>> get_or_build_response(ServiceContext&, const identity::QuotaOwner&,
                                                               const ResponseCacheKey&, std::uint64_t,
                                                               const ResponseBuilder&);
  friend CachedResponsePtr find_cached_response(ServiceContext&, const ResponseCacheKey&);
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::service
