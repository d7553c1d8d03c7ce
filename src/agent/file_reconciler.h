// Local files that are kept up to date with configs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/apply_status_tracker.h"
#include "agent/config_set.h"
#include "agent/failure_log.h"
#include "agent/settings.h"
#include "base/clock.h"

namespace cc::agent {

// Writes the files and runs their check and `on_change` actions. Methods block while these run. Not thread-safe.
class FileReconciler {
 public:
  // `pending_hooks_dir` holds a marker for each file whose command has not succeeded yet, so that the command is rerun
  // after a restart, even with different settings. An empty path disables markers. `settings` must outlive this object.
  FileReconciler(const AgentSettings& settings, Path pending_hooks_dir);

  // Atomically replaces each changed file once it passes its check, and marks its command as pending. Files that share
  // a command, or whose configs were published in one revision, are replaced together or not at all. Logs failures and
  // returns false, in which case the caller should retry later.
  bool sync_files(const ConfigSet& configs);
  // Runs each pending command once. Returns false if any failed; those stay pending.
  bool run_pending_hooks();
  void cancel_pending_hooks();
  // Checks that the processes targeted by recent signals are running. Returns true if it should be called again soon.
  bool poll_signaled_processes();

  // Returns the outcome of the file's last update and command. `file` must be an element of `settings.files`.
  ApplyStatus file_status(const FileSettings& file) const;

 private:
  // A file that is not up to date.
  struct PendingUpdate {
    const FileSettings* file;
    Result<AtomicFile> staged_file;  // Holds a value only if the file passed its check.
  };

  // Tracks a signaled process until it has survived the change for a while.
  struct SignalTarget {
    SteadyTime watched_until;
    std::optional<SteadyTime> missing_since{};
    bool must_survive = false, has_exited = false;
  };

  void record_hook_result(const FileSettings& file, const Result<>& result);
  std::optional<PendingUpdate> stage_update(const FileSettings& file, const ConfigSet& configs);
  void record_refusal(std::map<std::string, ApplyStatus>& failures, const FileSettings& file, std::string reason,
                      const Error& cause) const;
  bool commit_updates(std::vector<PendingUpdate> updates, Revision revision);
  void report_failure(const std::vector<PendingUpdate>& updates);
  void save_pending_hooks() const;
  Path marker_path(const FileSettings& file) const;

  const AgentSettings& settings_;
  const Path pending_hooks_dir_;
  const unsigned default_mode_;
  std::set<std::string> pending_hook_paths_;  // paths of files whose command has not succeeded yet
  std::set<Path> failed_replacements_;        // files whose last replacement failed
  std::set<Path> files_with_env_values_;      // files that contain values of environment variables of this process
  std::map<std::string, ApplyStatus> failed_updates_, failed_hooks_;  // by path
  std::map<std::string, SteadyTime> undelivered_since_;  // First failed delivery of a signal or request, by path.
  std::map<const FileSettings*, SignalTarget> signal_targets_;
  FailureLog failure_log_;
};

}  // namespace cc::agent
