// Generates load for some time: each connection always has the same number of requests in flight.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/result.h"
#include "cli/session.h"
#include "http_load/load_connections.h"
#include "http_load/load_stats.h"

namespace cc::bench {

struct LoadOptions {
  std::size_t connections = 64, in_flight = 1, threads = 1;
  std::string duration = "10s", warmup = "1s";
};

// `build_request(connection, out)` writes the next request of a connection to the empty `out`. It is always called on
// the same thread for a connection. Responses during the warm-up or after the end are not counted.
using RequestBuilder = std::function<void(std::size_t connection, std::string& out)>;
Result<LoadStats> run_load(const Endpoint& endpoint, const LoadOptions& options, const RequestBuilder& build_request);

// The head of a request, including the empty line.
std::string format_request_head(std::string_view method, const std::string& target, const Endpoint& endpoint,
                                const std::string& bearer, const std::string& extra_headers = {});

// Prints the results. Returns an error if there were unexpected responses.
Result<> print_stats(cli::Session& session, LoadStats stats, bool is_watch = false);

}  // namespace cc::bench
