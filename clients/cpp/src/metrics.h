#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace config_center::detail {

// Holds cumulative counts. `completed` includes the failed and the slow requests.
struct RequestCounts {
  std::uint64_t completed = 0, failed = 0, slow = 0;
};

// Returns the counts of a page in the Prometheus text format, or nothing if it has no known family.
std::optional<RequestCounts> parse_metrics(const std::string& page);

}  // namespace config_center::detail
