// Local files that are kept up to date with configs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "client/agent/configs.h"
#include "client/agent/outcomes.h"
#include "client/agent/problem_log.h"
#include "client/agent/settings.h"

namespace cc::agent {

class ManagedFiles {
 public:
  // `marks`: a folder that has a mark for each file whose command has not succeeded yet. These commands run again after
  // a restart, also with other settings. Empty: no marks. The settings must outlive this.
  ManagedFiles(const AgentSettings& settings, Path marks);

  // Replaces changed files, each atomically and after its check; their commands are then pending. Files with the same
  // command, and files whose configs were published in one revision, are replaced together or not at all. Failures are
  // logged. Returns false if something failed; then call it again later.
  bool update(const Configs& configs);
  // Runs each pending command once. Returns false if one has failed, which stays pending.
  bool run_pending_commands();
  void cancel_pending_commands();
  // Checks once whether the processes that were to get a signal run. Returns whether to call it again soon.
  bool watch_receivers();

  // Of the last update, and of the command after it.
  Outcome outcome_of(const FileSettings& file) const;

 private:
  // A file that is not up to date.
  struct Change {
    const FileSettings* file;
    Result<AtomicFile> next;  // has passed the check
  };

  // The process of a signal, until it has run for a while after the change.
  struct Receiver {
    Mono watched_until;
    std::optional<Mono> missing_since{};
    bool must_survive = false, has_ended = false;
  };

  void note_command(const FileSettings& file, const Result<>& result);
  std::optional<Change> prepare(const FileSettings& file, const Configs& configs);
  void refuse(std::map<std::string, Outcome>& failures, const FileSettings& file, std::string reason,
              const Error& cause) const;
  bool replace_together(std::vector<Change> changes, Revision revision);
  void report_failure(const std::vector<Change>& changes);
  void save_pending_commands() const;
  Path mark_of(const FileSettings& file) const;

  const AgentSettings& settings_;
  const Path marks_;
  const unsigned usual_mode_;
  std::set<std::string> pending_;   // paths of files whose command has not succeeded yet
  std::set<Path> not_replaceable_;  // files whose last replacement failed
  std::set<Path> with_variables_;   // files that contain values of environment variables of this process
  std::map<std::string, Outcome> failed_updates_, failed_commands_;  // by path
  std::map<std::string, Mono> undelivered_since_;                    // of a signal or request; by path
  std::map<const FileSettings*, Receiver> receivers_;
  ProblemLog problems_;
};

}  // namespace cc::agent
