// Counters of the node outside its I/O threads. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>

#include "base/mutex.h"
#include "monitoring/histogram.h"

namespace cc::node {

struct NodeStats {
  monitoring::Histogram commit_latency, write_latency, apply_latency;  // filled by the log thread
  std::atomic<std::uint64_t> applied_command_count{0};
  std::atomic<std::uint64_t> failed_command_count{0};  // see state::FailedCommand
  std::atomic<std::uint64_t> search_index_lag{1};      // nonzero until server/node/index_updater.h has measured it
  std::atomic<bool> is_ldap_sync_failing{false};       // server/node/leader/ldap_user_sync.h

  Mutex mutex;
  std::map<std::string, std::uint64_t> publishes_by_environment GUARDED_BY(mutex);
  std::map<std::string, std::uint64_t> deletes_by_environment GUARDED_BY(mutex);
};

}  // namespace cc::node
