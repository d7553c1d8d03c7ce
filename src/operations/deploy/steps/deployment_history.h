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
  // Identifies the installation's release and topology after a successful run. Empty if the run changes neither.
  std::string fingerprint;
  Timestamp started_at{}, finished_at{};  // Equal while the operation runs, or if it was interrupted.
  std::string outcome;                    // "begun", "good", "failed", "rolled back"
  bool tls_enabled = false;               // clients use TLS since this operation
  std::vector<StepResult> step_results;
};

// Returns whether the operation may have left nodes running its release. False if it failed before starting them or was
// undone, in which case the data is still that of the previous release.
bool has_started_nodes(const DeploymentRecord& record);

// Returns the runs that may hold a backup of the data as the release of `target` left it. This is the first later
// deployment of a different release that changed the nodes, plus the next one if it was interrupted, possibly before
// its backup. Empty if no other release was deployed. `records` is the full history, oldest first.
std::vector<std::uint64_t> rollback_backup_run_numbers(const std::vector<DeploymentRecord>& records,
                                                       const DeploymentRecord& target);

// Returns the runs whose backups are needed to roll back to the current release or the three before it.
std::vector<std::uint64_t> retained_backup_run_numbers(const std::vector<DeploymentRecord>& records);

// Returns the last run that restored the voters from a backup and was not undone, or 0.
std::uint64_t last_restore_run_number(const std::vector<DeploymentRecord>& records);

// Fails with conflict if the installation's major version differs from that of `version`. Such nodes cannot connect to
// each other, so a rolling upgrade would stop at the first. `records` is the full history, oldest first.
Result<> check_same_major_version(const std::vector<DeploymentRecord>& records, std::string_view version);

class DeploymentHistory {
 public:
  // `directory`: "deployments/<installation>" beside the topology.
  explicit DeploymentHistory(Path directory) : directory_(std::move(directory)) {}

  // Returns all records, oldest first. Fails with corruption, naming the file, if one is malformed.
  Result<std::vector<DeploymentRecord>> list() const;
  // Fails with not_found, listing the existing records.
  Result<DeploymentRecord> get(std::uint64_t run_number) const;
  // Returns the last successful record whose fingerprint is not `excluded_fingerprint`, or fails with not_found.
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
