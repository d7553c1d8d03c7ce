// Simulates application instances and a reviewer during the demo. They are ordinary API clients.
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "cli/servers/demo/example.h"

namespace cc::cli::demo {

// Receives a translated message about what a client has done. Called from the clients' threads.
using EventCallback = std::function<void(const std::string& message)>;

// Starts the instances, which watch and read all configs that their access keys permit and report on them and on their
// work, and the reviewer, who approves kDemoUser's changes. Blocks until each instance has its configs. Destroying a
// returned thread stops its client.
Result<std::vector<std::jthread>> start_simulated_clients(const std::string& url, const DemoData& demo_data,
                                                          const EventCallback& on_event);

}  // namespace cc::cli::demo
