// What to do after a file has changed: run a command, send a signal to a process, or send an HTTP request.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "base/system/process.h"
#include "net/http/client/client.h"

namespace cc::agent {

// At most one of `command`, `signal` and `url` is set: see validate_hook().
struct Hook {
  std::vector<std::string> command;  // a program and its arguments; see make_shell_argv()
  int signal = 0;                    // sent to the process whose ID is in `pid_file`, or whose name is `process_name`
  Path pid_file;
  std::string process_name;
  std::string url;
  std::string method;  // Empty means POST.

  bool empty() const { return command.empty() && signal == 0 && url.empty(); }
  // Describes the action for messages. Omits the query of a URL, which can contain a token.
  std::string describe() const;
  bool operator==(const Hook&) const = default;
};

// Returns invalid_argument if members are missing or exclude each other.
Result<> validate_hook(const Hook& hook);

// Sends a request without a body or credentials to `url`, and returns the response, whatever its status.
Result<http::ClientResponse> send_local_request(const std::string& method, const std::string& url,
                                                std::chrono::milliseconds timeout);

// Returns the arguments that run `command_line` with sh.
std::vector<std::string> make_shell_argv(std::string command_line);
// Parses "HUP", "SIGHUP" or "1".
Result<int> parse_signal(std::string_view name);
std::string signal_name(int signal);  // "SIGHUP"

// Runs the action and blocks until it finishes. Errors include the command's output. Fails with timeout if the command
// was killed after `timeout`, and with errors::AgentProcessNotFound if no process has the name.
Result<> run_hook(const Hook& hook, std::chrono::milliseconds timeout, const EnvironmentVariables& variables = {});
// Returns whether the process that this action signals is running.
bool has_signal_target(const Hook& hook);

}  // namespace cc::agent
