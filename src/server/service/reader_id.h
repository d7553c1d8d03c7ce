#pragma once

#include <atomic>
#include <cstdint>

namespace cc::service {

// A number for a session or a connection. Unlike the address of its object, it is never used again. Thread-safe.
inline std::uint64_t next_reader_id() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

}  // namespace cc::service
