// Answers that are merged, encoded or compressed: each is made once, and shared by all clients and I/O threads.
//
//   CO_TRY(const ReleasePtr release, reveal(context, call, found));  // opens it: for each request
//   ResponseCacheKey key("my form");
//   key.add(parameter).add_source(release.get());
//   CO_TRY(const CachedResponsePtr answer, co_await get_or_build_response(context, call.owner(), key,
//   release->content.size(),
//                                                         [&]() -> Result<CachedResponse> { return
//                                                         CachedResponse{encode(*release)};
//                                                         }));
//
// Nothing is ever invalidated. A request first finds the releases that its caller may get now, and these are the key.
// So the only rule is: **the function that makes an answer uses nothing but what is in the key.** For responses of HTTP
// use api::make_cached_response(). See docs/decisions/0042-answers-are-made-once.md.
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
#include "server/identity/owner.h"
#include "server/service/response_key.h"

namespace cc::service {

struct ServiceContext;

struct CachedResponse {
  std::string bytes;
  bool compressed = false;
};
using CachedResponsePtr = std::shared_ptr<const CachedResponse>;
// May run on a worker: it may refer to variables of the caller, but not to the view. Its errors are kept like answers.
using ResponseBuilder = std::function<Result<CachedResponse>()>;

// The answer with this key. If there is none, one request calls `builder`, and the others with this key wait for it, on
// all threads. `estimated_bytes`: the estimated size of the answer; from kLargeResponseBytes on, a worker makes it.
// `owner`: whose share of the workers and of the memory is used. timeout if the maker's other large answers take longer
// than a request may.
Task<Result<CachedResponsePtr>> get_or_build_response(ServiceContext& services, const identity::Owner& owner,
                                                      const ResponseCacheKey& key, std::uint64_t estimated_bytes,
                                                      const ResponseBuilder& builder);
// A smaller content is encoded in less time than its answer is found. In bytes.
inline constexpr std::size_t kMaxUncachedResponseBytes = 512;
// Null unless get_or_build_response() would return an answer at once.
CachedResponsePtr find_cached_response(ServiceContext& services, const ResponseCacheKey& key);

// One for a node. Thread-safe.
//
// When it is full, the maker with the most bytes loses an answer that was not used recently. So a caller who sends
// endless different requests replaces only its own answers.
class ResponseCache {
 public:
  struct Entry;

  // What one I/O thread has used, so that it finds an answer again without a lock.
  struct ThreadCache {
    std::array<std::weak_ptr<Entry>, 4096> recent_entries;  // by the hash of the name
    std::atomic<std::uint64_t> hits = 0;
  };

  struct Stats {
    std::uint64_t hits = 0, misses = 0, evictions = 0;
    std::uint64_t used_bytes = 0, max_bytes = 0;
  };

  // 1/16 of the memory, and at most 256 MiB.
  static std::size_t default_max_bytes();
  // `max_bytes`: for all answers with their keys.
  explicit ResponseCache(std::size_t max_bytes = default_max_bytes());
  ~ResponseCache();

  ThreadCache& add_thread_cache();  // valid as long as the cache
  // A larger answer is shared only by the requests that wait while it is made.
  std::size_t max_entry_bytes() const;
  // Whether clients are still receiving more than `max_bytes` of answers that the cache no longer has. Further
  // responses must then be counted one by one.
  bool is_overcommitted() const;
  Stats stats() const;

 private:
  friend Task<Result<CachedResponsePtr>> get_or_build_response(ServiceContext&, const identity::Owner&,
                                                               const ResponseCacheKey&, std::uint64_t,
                                                               const ResponseBuilder&);
  friend CachedResponsePtr find_cached_response(ServiceContext&, const ResponseCacheKey&);
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::service
