#include "store/state/cluster_clock.h"

#include <algorithm>

#include "store/state/sqlite/database.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {

std::chrono::milliseconds ClusterClock::uptime() const {
  return samples_.empty() ? std::chrono::milliseconds(0) : samples_.back().cluster_uptime;
}

std::chrono::milliseconds ClusterClock::revision_age(Revision revision) const {
  const auto newer = std::ranges::upper_bound(samples_, revision, {}, &ClusterClockSample::revision);
  return newer == samples_.end() ? std::chrono::milliseconds(0) : uptime() - newer->cluster_uptime;
}

ClusterClockSample ClusterClock::sample_older_than(std::chrono::milliseconds age) const {
  const auto younger = std::ranges::upper_bound(samples_, uptime() - age, {}, &ClusterClockSample::cluster_uptime);
  return younger == samples_.begin() ? ClusterClockSample{} : *std::prev(younger);
}

ClusterClock read_cluster_clock(Database& database) {
  std::vector<ClusterClockSample> samples;
  for (RowCursor rows = database.query("SELECT ms, revision, audit FROM elapsed ORDER BY ms"); rows.next();) {
    samples.push_back({.cluster_uptime = std::chrono::milliseconds(rows.get_uint(0)),
                       .revision = rows.get_uint(1),
                       .last_audit_id = rows.get_uint(2)});
  }
  return ClusterClock(std::move(samples));
}

Result<ClusterClock> read_cluster_clock(const Path& state_file) {
  return catch_sqlite_errors(
      state_file, [&]() -> Result<ClusterClock> { return read_cluster_clock(*open_read_connection(state_file)); });
}

void advance_cluster_clock(Database& database, const ClusterClockSample& sample) {
  const auto latest = static_cast<std::int64_t>(database.query_uint("SELECT max(ms) FROM elapsed"));
  if (sample.cluster_uptime.count() <= latest) return;
  database.execute("INSERT INTO elapsed VALUES (?, ?, ?)", sample.cluster_uptime.count(), sample.revision,
                   sample.last_audit_id);
  // The distance between two rows is about a fiftieth of their age, so some hundred rows cover a hundred years.
  database.execute(
      "DELETE FROM elapsed WHERE ms = (SELECT ms FROM (SELECT ms, lead(ms) OVER (ORDER BY ms) AS next, "
      "lag(ms) OVER (ORDER BY ms) AS before FROM elapsed) WHERE (next - before) * 50 < ?1 - ms ORDER BY ms LIMIT 1)",
      sample.cluster_uptime.count());
}

}  // namespace cc::state
