// The history of operations on an installation, stored beside its topology: one directory for each run, with the
// topology of that time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "operations/deploy/steps/executor.h"

namespace cc::deploy {

struct DeploymentRecord {
  std::uint64_t run_number = 0;
  std::string operation;  // "deploy"
  std::string user;
  std::string release_name;
  // Identifies the release and topology of the installation after a successful run. Empty: both are unchanged.
  std::string fingerprint;
  Timestamp started_at{}, finished_at{};  // ended equals began while the operation runs, or if it was interrupted
  std::string outcome;                    // "begun", "good", "failed", "rolled back"
  bool tls_enabled = false;               // clients use TLS since this operation
  std::vector<StepResult> step_results;
};

// Whether the operation may have left nodes running with its release. Not if it failed before it started them, or was
// undone: then the data are still those of the release before.
bool has_started_nodes(const DeploymentRecord& record);

// The runs that may have the backup with the data that the release of `target` has left: the first later deployment of
// another release that has changed the nodes. An interrupted one may have ended before its backup, so the next follows.
// Empty if no other release was deployed. `records`: all, the latest last.
std::vector<std::uint64_t> rollback_backup_runs(const std::vector<DeploymentRecord>& records,
                                                const DeploymentRecord& target);

// The runs with the backups for a rollback to the current release and to the three releases before it.
std::vector<std::uint64_t> retained_backup_runs(const std::vector<DeploymentRecord>& records);

// The last run that has given the voters the data of a backup, and was not undone. 0 if there is none.
std::uint64_t last_restore_run(const std::vector<DeploymentRecord>& records);

// Returns conflict if the installation runs another major version than `version`. Their nodes cannot connect, so a
// rolling upgrade would stop at the first one. `records`: all, the latest last.
Result<> check_same_major_version(const std::vector<DeploymentRecord>& records, std::string_view version);

class DeploymentHistory {
 public:
  // `directory`: "deployments/<installation>" beside the topology.
  explicit DeploymentHistory(Path directory) : directory_(std::move(directory)) {}

  // Sorted, the latest last. Returns corruption with the name of the file.
  Result<std::vector<DeploymentRecord>> list() const;
  Result<DeploymentRecord> get(std::uint64_t run_number) const;  // not_found lists the existing records
  // The last successful record with another state than `excluded_fingerprint`. Returns not_found if there is none.
  Result<DeploymentRecord> last_successful(std::string_view excluded_fingerprint = {}) const;
  std::uint64_t next_run_number() const;
  // The content of the latest record, which changes when an operation begins or ends. Empty if there is none.
  std::string read_latest_record_text() const;

  Result<> save(const DeploymentRecord& record) const;
  Result<> save_topology(std::uint64_t run_number, std::string_view text) const;
  Path topology_path(std::uint64_t run_number) const;

 private:
  Path record_dir(std::uint64_t run_number) const;
  std::vector<std::uint64_t> list_run_numbers() const;
  Path directory_;
};

}  // namespace cc::deploy
