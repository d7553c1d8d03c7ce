// Caches which releases a request selects, so that the next one need not search the view. Each I/O thread has its own
// instances. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "base/lru_cache.h"
#include "base/system/resources.h"
#include "server/identity/quota_owner.h"

namespace cc::service {

// `key` must cover every input of the search except the view, including the caller's permissions. `generation` is the
// sum of ConfigView::prefix_generation() over all searched prefixes. Read it before the search starts, so that a change
// during the search invalidates the entry.
template <class Selection>
class ReleaseSelectionCache {
 public:
  using Ptr = std::shared_ptr<const Selection>;

  explicit ReleaseSelectionCache(std::size_t max_bytes = 16u << 20)
      : entries_(clamp_per_thread_cache_bytes(max_bytes)) {}

  Ptr find(std::string_view key, std::uint64_t generation) {
    const Entry* const entry = entries_.find(key);
    return entry != nullptr && entry->generation == generation ? entry->selection : nullptr;
  }

  // `size_bytes` is the size of everything that the selection keeps alive.
  void put(std::string_view key, std::uint64_t generation, Ptr selection, std::size_t size_bytes,
           const identity::QuotaOwner& owner) {
    constexpr std::size_t kEntryOverheadBytes = 512;
    entries_.put(key, {.generation = generation, .selection = std::move(selection)},
                 kEntryOverheadBytes + key.size() + size_bytes, owner.id());
  }

 private:
  struct Entry {
    std::uint64_t generation;
    Ptr selection;
  };
  LruCache<Entry> entries_;
};

}  // namespace cc::service
