// A replicated clock that decides which data is old enough to purge.
//
// It counts how long the cluster has had a leader. The leader measures this with its monotonic clock and reports it in
// the log (server/node/leader/history_retention.h), so a wrong wall clock has no effect. The clock can only run slow:
// it misses time without a leader and each leader's last minutes, and data is kept that much longer.
//
// The table `cluster_uptime` stores samples of the clock, densely for recent times and sparsely for old ones.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "model/types.h"

namespace cc::state {

class Database;

// The latest revision and audit record at one reading of the clock.
struct ClusterClockSample {
  std::chrono::milliseconds cluster_uptime{0};
  Revision revision = 0;
  std::uint64_t last_audit_id = 0;
};

// An immutable copy of the stored samples.
class ClusterClock {
 public:
  ClusterClock() = default;
  explicit ClusterClock(std::vector<ClusterClockSample> samples) : samples_(std::move(samples)) {}  // oldest first

  std::chrono::milliseconds uptime() const;
  // Returns a lower bound on the time since a newer revision was committed.
  std::chrono::milliseconds revision_age(Revision revision) const;
  // These return an ID or revision up to which everything is older than `age`, or 0 if there is none.
  std::uint64_t last_audit_id_older_than(std::chrono::milliseconds age) const {
    return sample_older_than(age).last_audit_id;
  }
  Revision last_revision_older_than(std::chrono::milliseconds age) const { return sample_older_than(age).revision; }

 private:
  ClusterClockSample sample_older_than(std::chrono::milliseconds age) const;

  std::vector<ClusterClockSample> samples_;
};

ClusterClock read_cluster_clock(Database& database);
// Reads the clock from a state file. Its node may be running.
Result<ClusterClock> read_cluster_clock(const Path& state_file);

// Advances the clock to `sample.elapsed`. Does nothing if it has already reached that time.
void advance_cluster_clock(Database& database, const ClusterClockSample& sample);

}  // namespace cc::state
