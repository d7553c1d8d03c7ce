// Local files that are kept up to date with configs.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/content.h"
#include "agent/failure_log.h"
#include "agent/last_good.h"
#include "agent/settings.h"
#include "base/clock.h"

namespace cc::agent {

// Writes the files, runs their hooks, and judges them for LastGood. Methods block while hooks run. Not thread-safe.
class FileReconciler {
 public:
  // The directory of `cache` also holds a marker for each file whose command has not succeeded yet. After a restart,
  // even with different settings, such a file is on trial and its command is rerun. `settings` must outlive this
  // object.
  FileReconciler(const AgentSettings& settings, const DiskCache& cache);

  // Atomically replaces each changed file once it passes its check, and marks its command as pending. Files that share
  // a command, or whose configs were published in one revision, are replaced together or not at all. Logs failures and
  // returns false, in which case the caller should retry later.
  bool sync_files(const ConfigSet& configs);
  // After sync_files(configs) has failed, creates the refused files that are missing from the last good configs that
  // still exist, so that a program can start. The files stay refused. Returns whether all of them now have that
  // content.
  bool create_from_last_good(const ConfigSet& configs);
  // Runs each pending command once, and waits for its confirmation. Returns false if any failed; those stay pending.
  bool run_pending_hooks();
  void cancel_pending_hooks();
  // Checks that the processes targeted by recent signals are running. Returns true if it should be called again soon.
  bool poll_signaled_processes();

  // Accepts the `configs` of the files that have passed their trial. Restores refused files and tells their programs,
  // unless there is no earlier content or it fails in the same way: then the program is down, and may need the new one.
  void end_trials(const ConfigSet& configs, bool waits_for_signaled_processes);

  // Returns the outcome of the file's last update and command. `file` must be an element of `settings.files`.
  ApplyStatus file_status(const FileSettings& file) const;
  const ConfigSet& last_good_configs() const { return last_good_.configs(); }

 private:
  // A file that is not up to date.
  struct PendingUpdate {
    const FileSettings* file;
    Result<std::string> content;  // Holds a value only if it passed the check.
    FilePermissions permissions{};
  };
  using Contents = LastGood::Contents;

  // Files that were replaced together, and that their programs may still refuse.
  struct Trial {
    Contents contents{};
    std::map<Path, FileBackup> last_good{};
    bool was_program_down = false;
  };

  enum class Outcome { confirmed, delivered, undelivered, failed, unconfirmed };

  // Tracks a signaled process until it has survived the change for a while.
  struct SignalTarget {
    SteadyTime watched_until;
    std::optional<SteadyTime> missing_since{};
    bool must_survive = false, has_exited = false;
  };

  Result<RenderedContent> render(const FileSettings& file, const ConfigSet& configs);
  std::optional<PendingUpdate> prepare_update(const FileSettings& file, const ConfigSet& configs);
  bool run_hooks(const std::set<std::string>& paths);
  Result<> run_logged(const Hook& action);
  Result<> await_confirmation(const Hook& confirmation);
  Outcome record_hook_result(const FileSettings& file, const Result<>& result);
  void begin_trial(Trial trial);
  bool is_over(Trial& trial, bool waits_for_signaled_processes);
  bool go_back(Trial& trial, const FileSettings& refuser, const ApplyStatus& refusal);
  std::set<std::string> mark_hooks_pending(const Contents& contents);
  void record_refusal(std::map<std::string, ApplyStatus>& failures, const FileSettings& file, std::string reason,
                      const Error& cause) const;
  bool commit_updates(std::vector<PendingUpdate> updates, Revision revision);
  void report_failure(const std::vector<PendingUpdate>& updates, ApplyState state);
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
  std::map<const FileSettings*, Outcome> outcomes_;  // of the hooks, since the file was last replaced
  std::list<Trial> trials_;
  LastGood last_good_;
  FailureLog failure_log_;
};

}  // namespace cc::agent
