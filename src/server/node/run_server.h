// `config-center serve`: runs a node in this process until a signal ends it.
#pragma once

#include <cstdint>
#include <functional>

#include "server/node/settings/settings.h"

namespace cc::node {

// Replaces the start message on standard output. Called on the thread of run_server(), with the port of the API.
using ServingCallback = std::function<void(std::uint16_t port)>;

// SIGTERM and SIGINT stop it cleanly: it transfers leadership, waits for server.drain (a second signal ends that
// wait), and lets requests finish (then SIGINT ends the process immediately). SIGHUP reloads the log level and the
// TLS files. Returns the exit status: 0 stopped, 1 failed, 2 invalid settings. A JSON log contains the reason of a
// failure. Otherwise the error is returned, and the caller prints it.
Result<int> run_server(const SettingSources& sources, const ServingCallback& on_serving = {});

}  // namespace cc::node
