// Reads the counts of HTTP requests from a page in the text format of Prometheus.
#pragma once

#include <optional>
#include <string_view>

#include "model/process.h"

namespace cc::agent {

// Returns nullopt if the page has none of the usual metrics, which docs/reference/client-protocol.md lists. Skips lines
// that it cannot parse.
std::optional<RequestCounts> parse_request_counts(std::string_view page);

}  // namespace cc::agent
