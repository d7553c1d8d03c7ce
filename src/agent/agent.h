// The main loop of the command `agent`.
#pragma once

#include <functional>

#include "agent/config_set.h"
#include "agent/disk_cache.h"
#include "agent/settings.h"
#include "base/result.h"

namespace cc::agent {

// Keeps the files and Kubernetes objects up to date and reports the results. Blocks until `stop_fd` becomes readable,
// then returns true. If neither a server nor the disk cache is available at startup, waits for a server.
//
// With `run_once`, fails instead of waiting beyond the start timeout, stops after the first update and its rollouts,
// and returns whether all configs were applied or delivered.
//
// After a stop, `is_exiting` tells whether the process ends, as opposed to calling this again with new settings.
Result<bool> run_agent(const AgentSettings& settings, ServerPool& servers, const DiskCache& cache, bool run_once,
                       int stop_fd, const std::function<bool()>& is_exiting);

// Whether an agent with this AgentSettings::ready_file has written all its files and objects at least once.
bool ready_file_exists(const Path& ready_file);

}  // namespace cc::agent
