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
  int exit_code = 0;  // as in a shell: 128 + the signal that terminated it
  std::string stdout_text, stderr_text;
  bool succeeded() const { return exit_code == 0; }
};

// Environment variables, added to those of this process or replacing them.
using EnvironmentVariables = std::map<std::string, std::string>;

// `arguments`: the program, by name or path, and its arguments; no shell is involved. Other users can see them: pass
// secrets in `variables` or `stdin_text`. Blocks. not_found if there is no such program. timeout if it has not ended at
// the deadline; then it is killed with all its child processes.
Result<ProcessResult> run_process(const std::vector<std::string>& arguments, std::string_view stdin_text,
                                  const Deadline& deadline, const EnvironmentVariables& variables = {});

}  // namespace cc
