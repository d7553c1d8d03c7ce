// The memory for the keys that clients wait for, on one I/O thread. A client can wait for 10,000 keys of almost 1 KB
// for minutes, and the memory of its request no longer counts then.
#pragma once

#include <cstddef>
#include <limits>
#include <string_view>

#include "base/result.h"
#include "base/system/resources.h"
#include "server/service/errors.h"

namespace cc::service {

struct WatchMemory {
  static constexpr std::size_t kUsual = 16u << 10;  // clients that need less are never refused

  std::size_t used = 0;
  // For all I/O threads together, about an eighth of the memory.
  std::size_t max = 4 * cache_size(std::numeric_limits<std::size_t>::max());

  // Approximate memory for one key of a client. The view stores the text, too.
  static constexpr std::size_t of(std::string_view key) {
    constexpr std::size_t kWithoutText = 300;
    return kWithoutText + 2 * key.size();
  }
  // unavailable if a client that needs `bytes` in total cannot have `more` of them.
  Result<> check(std::size_t bytes, std::size_t more) const {
    if (bytes <= kUsual || used + more <= max) return {};
    return fail(errors::WatchMemoryExhausted{});
  }
};

}  // namespace cc::service
