// Runs a program and collects its output.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"

namespace cc {

struct ProcessResult {
  int exit_code = 0;  // 128 + N if the process was killed by signal N, as in a shell.
  std::string stdout_text, stderr_text;
  bool succeeded() const { return exit_code == 0; }
};

// Environment variables, added to those of this process or replacing them.
using EnvironmentVariables = std::map<std::string, std::string>;

// Runs a program without a shell, and blocks until it exits. `arguments[0]` is its path, or a name to look up in PATH.
// Arguments are visible to other users, so pass secrets in `variables` or `stdin_text`.
//
// A non-zero exit code is not an error. Fails with not_found if the program does not exist. If `deadline` expires,
// kills the program's whole process group and fails with timeout.
Result<ProcessResult> run_process(const std::vector<std::string>& arguments, std::string_view stdin_text,
                                  const Deadline& deadline, const EnvironmentVariables& variables = {});

}  // namespace cc
