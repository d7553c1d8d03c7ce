// Maintenance of a node's data directory: compacts the state file, and deletes files that crashes and restores have
// left. Runs on a schedule or on request, with or without a running node.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"
#include "base/system/file.h"
#include "server/node/settings/settings.h"
#include "store/state/sqlite/maintenance.h"

namespace cc::node {

struct ObsoleteFile {
  Path path;
  std::uint64_t size_bytes = 0;
  LocalizedMessage reason;  // why it is deleted
};
struct MaintenanceResult {
  state::FileUsage usage_before, usage_after;  // space of the state file
  // Deleted files: temporary files of a backup or restore that was interrupted more than a day ago, and data that a
  // restore has set aside for longer than 30 days.
  std::vector<ObsoleteFile> removed_files;
};
// Fails with not_found if there is no state.
Result<MaintenanceResult> run_maintenance(const Settings& settings, Timestamp now, const std::stop_token& stop);
// Returns what maintenance would do; changes nothing.
Result<MaintenanceResult> preview_maintenance(const Settings& settings, Timestamp now);

// Runs maintenance on every node according to maintenance.schedule, and also when a full disk blocks writes and the
// state file can shrink.
class MaintenanceScheduler {
 public:
  // `compact_log` requests the log to delete the entries that the state contains. It must be thread-safe.
  MaintenanceScheduler(const Settings& settings, const Clock& clock, std::function<void()> compact_log)
      : settings_(settings), clock_(clock), compact_log_(std::move(compact_log)) {}

  // Runs until a stop is requested. Runs that were missed while the node was stopped are skipped.
  void run(const std::stop_token& stop);

  // Counts since the node's start. Thread-safe.
  struct Status {
    std::optional<Timestamp> last_success_at;
    std::uint64_t success_count = 0, failure_count = 0;
  };
  Status status() const;

 private:
  const Settings& settings_;
  const Clock& clock_;
  const std::function<void()> compact_log_;
  mutable Mutex mutex_;
  Status status_ GUARDED_BY(mutex_);
};

}  // namespace cc::node
