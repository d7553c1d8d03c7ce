// Local files that are kept up to date with configs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/agent/configs.h"
#include "client/agent/settings.h"

namespace cc::agent {

// The content of a file according to its settings. Returns not_found if one of its configs does not exist.
Result<std::string> content_of(const FileSettings& file, const Configs& configs,
                               const std::vector<std::string>& profiles);

class ManagedFiles {
 public:
  // `marks`: a folder that has a mark for each file whose command has not succeeded yet. These commands run again after
  // a restart, also with other settings. Empty: no marks. The settings must outlive this.
  ManagedFiles(const AgentSettings& settings, Path marks);

  // Replaces changed files, each atomically and after its check, and then runs the commands of the replaced files, each
  // command once. Files with the same command, and files whose configs were published in one revision, are replaced
  // together or not at all. Failures are logged. Returns false if something failed; then call it again later.
  bool update(const Configs& configs);

 private:
  // A file that is not up to date.
  struct Change {
    const FileSettings* file;
    Result<AtomicFile> next;  // has passed the check
  };

  std::optional<Change> prepare(const FileSettings& file, const Configs& configs) const;
  bool replace_together(std::vector<Change> changes, Revision revision);
  void report_failure(const std::vector<Change>& changes);
  bool run_pending_commands();
  void save_pending_commands() const;
  Path mark_of(const FileSettings& file) const;
  void problem(std::string_view sentence, const std::string& about, const std::string& message);
  void no_problem(const std::string& about);

  const AgentSettings& settings_;
  const Path marks_;
  const unsigned usual_mode_;
  std::set<std::string> pending_;                // paths of files whose command has not succeeded yet
  std::set<Path> not_replaceable_;               // files whose last replacement failed
  std::map<std::string, std::string> problems_;  // logged problems, by file or command
};

// Keeps the files up to date until `stop`, a file descriptor, is readable. With `once`, it returns after the first
// update: true if all files are up to date. Without a server and without a last copy it waits for a server, except with
// `once`.
Result<bool> run_agent(const AgentSettings& settings, ServerPool& servers, const LastCopy& copy, bool once, int stop);

}  // namespace cc::agent
