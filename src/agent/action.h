// What to do after a file has changed: run a command, send a signal to a process, or send an HTTP request.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "base/system/process.h"

namespace cc::agent {

// At most one of `command`, `signal` and `url` is set: see validate_action().
struct Action {
  std::vector<std::string> command;  // a program and its arguments; see shell_command()
  int signal = 0;                    // sent to the process whose ID is in `pid_file`, or whose name is `process_name`
  Path pid_file;
  std::string process_name;
  std::string url;
  std::string method;  // empty: POST

  bool empty() const { return command.empty() && signal == 0 && url.empty(); }
  std::string describe() const;  // for messages; without the query of a URL, which can contain a token
  bool operator==(const Action&) const = default;
};

// Returns invalid_argument if members are missing or exclude each other.
Result<> validate_action(const Action& action);

// Runs a command line with sh.
std::vector<std::string> shell_command(std::string line);
// Parses "HUP", "SIGHUP" or "1".
Result<int> parse_signal(std::string_view name);
std::string signal_name(int signal);  // "SIGHUP"

// Runs the action and waits for its end. An error contains the output of the command. timeout: it was killed after
// `timeout`. errors::AgentProcessNotFound: no process has the name.
Result<> run_action(const Action& action, std::chrono::milliseconds timeout,
                    const EnvironmentVariables& variables = {});
// Whether a process runs that would get the signal of this action.
bool has_signal_target(const Action& action);

}  // namespace cc::agent
