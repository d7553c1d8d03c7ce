// A program with configs as environment variables.
#pragma once

#include <chrono>
#include <csignal>
#include <map>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/disk_cache.h"
#include "agent/settings.h"
#include "base/result.h"

namespace cc::agent {

enum class ChangeMode { none, restart, signal };

struct ProgramSettings {
  std::vector<std::string> command;
  std::vector<std::string> selectors;  // config keys or prefixes; a later one wins
  std::vector<std::string> profiles;
  std::string variable_prefix;  // prefix of the variable names
  KeyOptions key_options{};
  bool override_existing_env = false;               // also replace variables that are already set
  std::chrono::milliseconds start_timeout{10'000};  // if no server answers
  ChangeMode change_mode = ChangeMode::none;
  int change_signal = SIGHUP;                      // for ChangeMode::signal
  int stop_signal = SIGTERM;                       // for ChangeMode::restart
  std::chrono::milliseconds stop_timeout{30'000};  // before SIGKILL
  std::chrono::milliseconds splay{0};  // random delay up to this time, so that not all instances restart together
};

// The variables that the program gets in addition to those of this process. not_found if a config does not exist.
Result<std::map<std::string, std::string>> build_program_env(const ProgramSettings& settings, const ConfigSet& configs);

// Without ChangeMode, the program replaces this process, and the call returns only on an error. Otherwise it returns
// the program's exit status, or 128 + N if signal N ended it. Signals to this process are forwarded to the program. A
// restart and the return wait until the program's whole process group has ended. 127: the program does not exist. 126:
// it cannot be started. With ChangeMode::restart, a program that ends soon after a change is started again with the
// last good content: fallback_tracker.h.
Result<int> run_program(const ProgramSettings& settings, ServerPool& servers, const DiskCache& cache);

}  // namespace cc::agent
