// The programs and the colleague that act while the demo runs. They are ordinary clients of the API.
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "cli/servers/demo/example.h"

namespace cc::cli::demo {

// Gets a translated sentence about what an actor has done. Called from their threads.
using EventCallback = std::function<void(const std::string& message)>;

// Starts the instances, which watch, read and report on all that their access keys permit, and the reviewer, who
// approves the change requests of kDemoUser. Returns when each instance has its configs. Destroying a thread stops its
// actor.
Result<std::vector<std::jthread>> start_simulated_clients(const std::string& url, const DemoData& example,
                                                          const EventCallback& on_event);

}  // namespace cc::cli::demo
