#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace config_center::detail {

// Holds cumulative counts. `completed` includes the failed, the slow and the declined requests.
struct RequestCounts {
  std::uint64_t completed = 0, failed = 0, slow = 0, declined = 0, duration_ms = 0;
};

struct Metrics {
  RequestCounts counts;
  bool lacks_status = false;  // The page cannot show a failure.
};

// Reads a page in the Prometheus text format. Returns nothing if it has no known family. Requests for the paths of
// `probe_urls` are left out, like those for the usual probes.
std::optional<Metrics> parse_metrics(const std::string& page, const std::vector<std::string>& probe_urls);

}  // namespace config_center::detail
