// The main loop of the command `agent`.
#pragma once

#include "agent/config_set.h"
#include "agent/disk_cache.h"
#include "agent/settings.h"
#include "base/result.h"

namespace cc::agent {

// Keeps the files and objects up to date, and reports the results, until `stop_fd`, a file descriptor, is readable.
// With `run_once`, it returns after the first update and its rollouts: true if all configs are applied. Without a
// server and without a last copy it waits for a server, except with `run_once`.
Result<bool> run_agent(const AgentSettings& settings, ServerPool& servers, const DiskCache& cache, bool run_once,
                       int stop_fd);

// Whether an agent with this AgentSettings::ready_file has written all its files and objects at least once.
bool ready_file_exists(const Path& ready_file);

}  // namespace cc::agent
