// Reads the counts of HTTP and gRPC requests from a page in the text format of Prometheus.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "model/process.h"

namespace cc::agent {

struct PageCounts {
  RequestCounts requests{};
  bool has_status = true;  // Otherwise its failures cannot be seen.
};

// Returns nullopt if the page has none of the usual metrics, which docs/reference/client-protocol.md lists. Skips lines
// that it cannot parse. Requests for `probe_paths`, and for the usual probes, are not counted.
std::optional<PageCounts> parse_request_counts(std::string_view page, std::span<const std::string> probe_paths = {});

}  // namespace cc::agent
