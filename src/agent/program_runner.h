// Runs a program with configs as environment variables.
#pragma once

#include <chrono>
#include <csignal>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/disk_cache.h"
#include "agent/settings.h"
#include "base/result.h"

namespace cc::agent {

enum class ConfigChangeMode { none, restart, signal };

struct ChildProcessSettings {
  std::vector<std::string> command;
  std::vector<std::string> selectors;  // See config_set.h; later ones win.
  std::vector<std::string> profiles;
  std::string variable_prefix;
  KeyRenderOptions key_options{};
  bool override_existing_env = false;               // also replace variables that are already set
  std::chrono::milliseconds start_timeout{10'000};  // How long to wait for a server at startup.
  ProbeUrls probe_urls;                             // Not used with ConfigChangeMode::none.
  ConfigChangeMode change_mode = ConfigChangeMode::none;
  int change_signal = SIGHUP;                      // for ConfigChangeMode::signal
  int stop_signal = SIGTERM;                       // for ConfigChangeMode::restart
  std::chrono::milliseconds stop_timeout{30'000};  // before SIGKILL
  std::chrono::milliseconds splay{0};  // random delay up to this time, so that not all instances restart together
};

// With ConfigChangeMode::none, the program replaces this process and the call returns only on error. Otherwise blocks,
// forwarding signals, and returns the program's exit status: 128 + N if signal N killed it, 127 if it does not exist,
// and 126 if it cannot be started. Waits for the whole process group to exit before restarting or returning.
//
// With ConfigChangeMode::restart, a program that exits soon after a change is restarted with the last good content (see
// program_trial.h).
Result<int> supervise_child_process(const ChildProcessSettings& settings, ServerPool& servers, const DiskCache& cache);

}  // namespace cc::agent
