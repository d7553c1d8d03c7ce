// Remembers which releases a request is about, so that the next one need not search the view. One for each I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "base/lru_cache.h"
#include "base/system/resources.h"
#include "server/identity/owner.h"

namespace cc::service {

// `name`: everything but the view that the search depends on, also the rights of the caller.
// `changes`: the sum of View::changes_below() for all places that the search looks at, from before it began.
template <class Selection>
class SelectionCache {
 public:
  using Ptr = std::shared_ptr<const Selection>;
  static constexpr std::size_t kMaxBytes = 16u << 20;

  Ptr find(std::string_view name, std::uint64_t changes) {
    const Kept* const kept = kept_.find(name);
    return kept != nullptr && kept->changes == changes ? kept->selection : nullptr;
  }

  // `bytes`: of all that the selection keeps alive.
  void put(std::string_view name, std::uint64_t changes, Ptr selection, std::size_t bytes,
           const identity::Owner& owner) {
    constexpr std::size_t kOverhead = 512;
    kept_.put(name, {.changes = changes, .selection = std::move(selection)}, kOverhead + name.size() + bytes,
              owner.text());
  }

 private:
  struct Kept {
    std::uint64_t changes;
    Ptr selection;
  };
  LruCache<Kept> kept_{cache_size(kMaxBytes)};
};

}  // namespace cc::service
