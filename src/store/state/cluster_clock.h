// A clock that is equal on all nodes, to decide what is old enough to be deleted.
//
// It shows how long the cluster has had a leader. The leader measures that with its monotonic clock and reports it in
// the log (server/node/leader/history_retention.h), so a wrong wall clock on any node has no influence. The clock is
// never ahead: time without a leader, and the last minutes of each leader, are not counted, and data is kept that much
// longer.
//
// The table `elapsed` has the latest revision and audit record at some times of this clock: many recent ones, and fewer
// old ones.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "model/types.h"

namespace cc::state {

class Database;

struct ClockSample {
  std::chrono::milliseconds elapsed{0};
  Revision revision = 0;            // the latest at that time
  std::uint64_t last_audit_id = 0;  // the latest id of an audit record at that time
};

class ClusterClock {
 public:
  ClusterClock() = default;
  explicit ClusterClock(std::vector<ClockSample> samples) : samples_(std::move(samples)) {}  // oldest first

  std::chrono::milliseconds elapsed() const;
  // The minimum time since a newer revision exists.
  std::chrono::milliseconds revision_age(Revision revision) const;
  // Audit records up to this id are older than `age`; 0: none.
  std::uint64_t last_audit_id_older_than(std::chrono::milliseconds age) const {
    return sample_older_than(age).last_audit_id;
  }
  Revision last_revision_older_than(std::chrono::milliseconds age) const {
    return sample_older_than(age).revision;
  }  // likewise

 private:
  ClockSample sample_older_than(std::chrono::milliseconds age) const;

  std::vector<ClockSample> samples_;
};

ClusterClock read_cluster_clock(Database& database);
// Reads the clock from a state file. Its node may be running.
Result<ClusterClock> read_cluster_clock(const Path& state_file);

// Sets the clock to `sample.elapsed`, unless it shows more already.
void advance_cluster_clock(Database& database, const ClockSample& sample);

}  // namespace cc::state
