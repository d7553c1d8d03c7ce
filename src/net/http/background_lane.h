// The threads that take expensive requests off the I/O threads (server.h).
#pragma once

#include <array>
#include <cstddef>
#include <utility>

#include "net/http/router.h"

namespace cc::http {

// A handler holds its thread until it waits. So a request can be delayed only by those of its own lane.
enum class BackgroundLane : unsigned char {
  general,
  read,    // large reads of applications, and the compression of large responses
  bulk,    // HandlerCost::bulk
  urgent,  // HandlerCost::urgent
};
inline constexpr std::array kBackgroundLanes{BackgroundLane::general, BackgroundLane::read, BackgroundLane::bulk,
                                             BackgroundLane::urgent};

// One value for each lane.
template <class T>
class ByBackgroundLane {
 public:
  T& operator[](BackgroundLane lane) { return values_[static_cast<std::size_t>(lane)]; }
  const T& operator[](BackgroundLane lane) const { return values_[static_cast<std::size_t>(lane)]; }

 private:
  std::array<T, kBackgroundLanes.size()> values_{};
};

// Returns the lane for a request that leaves its I/O thread.
constexpr BackgroundLane select_background_lane(HandlerCost cost) {
  switch (cost) {
    case HandlerCost::unbounded:
    case HandlerCost::bounded_write:
      return BackgroundLane::general;
    case HandlerCost::bounded:
      return BackgroundLane::read;
    case HandlerCost::bulk:
      return BackgroundLane::bulk;
    case HandlerCost::urgent:
      return BackgroundLane::urgent;
  }
  std::unreachable();
}

}  // namespace cc::http
