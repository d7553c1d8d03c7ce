// Common options of `agent` and `run`: servers, authentication, timeouts, and the cache directory.
#pragma once

#include <chrono>
#include <string>

#include "agent/disk_cache.h"
#include "agent/server_pool.h"
#include "agent/settings.h"
#include "cli/session.h"

namespace cc::cli {

struct AgentOptions {
  std::string token_file, cache_dir, log_format;
  agent::ProbeUrls probe_urls;
  bool no_cache = false;
  std::string start_timeout;  // empty: from the settings file
};

void add_agent_options(CLI::App& command, AgentOptions& options);

// Builds the server options of the session. `token_file` has priority over CONFIG_CENTER_TOKEN and logins. The timeout
// of single requests is derived from `timeout`, the maximum waiting time of the caller.
Result<agent::ServerPoolOptions> make_server_pool_options(Session& session, const AgentOptions& options,
                                                          std::chrono::milliseconds timeout);
agent::DiskCache make_config_cache(const AgentOptions& options, const agent::ServerPoolOptions& pool_options,
                                   const std::vector<std::string>& selectors);
// Applies --log-format, and overwrites `start_timeout` and `probe_urls` with the options and variables that are set.
Result<> apply_agent_options(const AgentOptions& options, std::chrono::milliseconds& start_timeout,
                             agent::ProbeUrls& probe_urls);

}  // namespace cc::cli
