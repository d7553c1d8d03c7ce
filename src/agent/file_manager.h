// Local files that are kept up to date with configs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/failure_log.h"
#include "agent/output_tracker.h"
#include "agent/settings.h"
#include "base/clock.h"

namespace cc::agent {

class FileManager {
 public:
  // `marker_dir`: a directory that has a mark for each file whose command has not succeeded yet. These commands run
  // again after a restart, also with other settings. Empty: no marks. The settings must outlive this.
  FileManager(const AgentSettings& settings, Path marker_dir);

  // Replaces changed files, each atomically and after its check; their commands are then pending. Files with the same
  // command, and files whose configs were published in one revision, are replaced together or not at all. Failures are
  // logged. Returns false if something failed; then call it again later.
  bool sync_files(const ConfigSet& configs);
  // Runs each pending command once. Returns false if one has failed, which stays pending.
  bool run_pending_commands();
  void cancel_pending_commands();
  // Checks once whether the processes that were to get a signal run. Returns whether to call it again soon.
  bool poll_signal_targets();

  // Of the last update, and of the command after it.
  OutputStatus file_status(const FileSettings& file) const;

 private:
  // A file that is not up to date.
  struct PendingUpdate {
    const FileSettings* file;
    Result<AtomicFile> staged_file;  // has passed the check
  };

  // The process of a signal, until it has run for a while after the change.
  struct SignalTarget {
    SteadyTime watched_until;
    std::optional<SteadyTime> missing_since{};
    bool must_survive = false, has_exited = false;
  };

  void record_command_result(const FileSettings& file, const Result<>& result);
  std::optional<PendingUpdate> stage_update(const FileSettings& file, const ConfigSet& configs);
  void record_refusal(std::map<std::string, OutputStatus>& failures, const FileSettings& file, std::string reason,
                      const Error& cause) const;
  bool commit_updates(std::vector<PendingUpdate> updates, Revision revision);
  void report_failure(const std::vector<PendingUpdate>& updates);
  void save_pending_commands() const;
  Path marker_path(const FileSettings& file) const;

  const AgentSettings& settings_;
  const Path marker_dir_;
  const unsigned default_mode_;
  std::set<std::string> pending_command_paths_;  // paths of files whose command has not succeeded yet
  std::set<Path> failed_replacements_;           // files whose last replacement failed
  std::set<Path> files_with_env_values_;         // files that contain values of environment variables of this process
  std::map<std::string, OutputStatus> failed_updates_, failed_commands_;  // by path
  std::map<std::string, SteadyTime> undelivered_since_;                   // of a signal or request; by path
  std::map<const FileSettings*, SignalTarget> signal_targets_;
  FailureLog failure_log_;
};

}  // namespace cc::agent
