// What to do after a file has changed: run a command, or send a signal to a process.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "base/system/process.h"

namespace cc::agent {

struct Action {
  std::vector<std::string> command;  // a program and its arguments; see shell_command()
  int signal = 0;                    // alternative to a command: sent to the process whose ID is in this file
  Path pid_file;

  bool is_none() const { return command.empty() && signal == 0; }
  std::string text() const;  // for messages
  bool operator==(const Action&) const = default;
};

// Runs a command line with sh.
std::vector<std::string> shell_command(std::string line);
// Parses "HUP", "SIGHUP" or "1".
Result<int> parse_signal(std::string_view name);
std::string signal_name(int signal);  // "SIGHUP"

// Runs the action and waits for its end. An error contains the output of the command. timeout: it was killed after
// `at_most`.
Result<> carry_out(const Action& action, std::chrono::milliseconds at_most, const ProcessVariables& variables = {});

}  // namespace cc::agent
