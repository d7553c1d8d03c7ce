// Counters of the node outside its I/O threads. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>

#include "base/clock.h"
#include "base/mutex.h"
#include "model/instance.h"
#include "monitoring/histogram.h"
#include "store/state/queries/change_counts.h"

namespace cc::node {

struct NodeStats {
  const Timestamp started_at = SystemClock().wall_time();
  monitoring::Histogram commit_latency, write_latency, apply_latency;  // filled by the log thread
  std::atomic<std::uint64_t> applied_command_count{0};
  std::atomic<std::uint64_t> failed_command_count{0};  // see state::FailedCommand
  std::atomic<std::uint64_t> search_index_lag{1};      // nonzero until server/node/index_updater.h has measured it
  std::atomic<bool> is_ldap_sync_failing{false};       // server/node/leader/ldap_user_sync.h

  Mutex mutex;
  std::map<std::string, std::uint64_t> publishes_by_environment GUARDED_BY(mutex);
  std::map<std::string, std::uint64_t> deletes_by_environment GUARDED_BY(mutex);
  state::ChangeCounts changes GUARDED_BY(mutex);         // `ended` adds up all changes since `started_at`
  InstanceStateCounts program_states GUARDED_BY(mutex);  // counted while this node is the leader
};

}  // namespace cc::node
