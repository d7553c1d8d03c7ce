// Common options of `agent` and `run`: servers, authentication, timeouts, and the folder of the last copy.
#pragma once

#include <chrono>
#include <string>

#include "cli/session.h"
#include "client/agent/last_copy.h"
#include "client/agent/server_pool.h"

namespace cc::cli {

struct AgentOptions {
  std::string token_file, copies, log_format;
  bool no_copy = false;
  std::string start_timeout;  // empty: from the settings file
};

void add_agent_options(CLI::App& command, AgentOptions& options);

// Builds the server options of the session. `token_file` has priority over CONFIG_CENTER_TOKEN and logins. The timeout
// of single requests is derived from `timeout`, the maximum waiting time of the caller.
Result<agent::ServerOptions> server_options(Session& session, const AgentOptions& options,
                                            std::chrono::milliseconds timeout);
agent::LastCopy last_copy(const AgentOptions& options, const agent::ServerOptions& servers,
                          const std::vector<std::string>& names);
// Applies --log-format, and writes `start_timeout` to `timeout` if it is given.
Result<> use_agent_options(const AgentOptions& options, std::chrono::milliseconds& timeout);

}  // namespace cc::cli
