// `config-center serve`: runs a node in this process until a signal ends it.
#pragma once

#include <cstdint>
#include <functional>

#include "server/node/settings/settings.h"

namespace cc::node {

// Replaces the start message on standard output. Called on the thread of run_server(), with the port of the API.
using ServingCallback = std::function<void(std::uint16_t port)>;

// Runs the node and blocks until it stops. On SIGTERM or SIGINT it transfers leadership, waits for server.drain (a
// second signal skips this), and lets requests finish (SIGINT now exits immediately). SIGHUP reloads the log level and
// the TLS files.
//
// Returns the exit status: 0 after a clean stop, 1 after a failure, 2 for invalid settings. If the log format is JSON,
// a failure is logged. Otherwise it is returned as an error for the caller to print.
Result<int> run_server(const SettingSources& sources, const ServingCallback& on_serving = {});

}  // namespace cc::node
