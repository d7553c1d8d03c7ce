#pragma once

#include <atomic>
#include <cstdint>

namespace cc::service {

// Returns a unique ID for a session or connection. Unlike an object's address, it is never reused. Thread-safe.
inline std::uint64_t next_requester_id() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

}  // namespace cc::service
