// The processes of one instance: how a node records them, and what follows from the records of all nodes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "model/instance.h"
#include "model/process.h"

namespace cc::service {

// Returns ProcessRecord::id for ProcessReport::id. All nodes agree on it.
std::uint64_t hash_process_id(std::string_view id);

// What one node knows about the processes of one instance. Not thread-safe.
struct ProcessTable {
  static constexpr std::size_t kMaxProcesses = 64, kMaxSamples = 6;

  std::vector<ProcessRecord> records{};
  // For lack of room, goodbyes up to this time may be missing. So an earlier silence proves no crash.
  Timestamp incomplete_until{};

  // Records a request. `is_watcher`: the process polls. If the table is full, or has no room for another process
  // because of `may_grow`, one that has long been silent makes way, or else the request is not recorded.
  void record(const ProcessReport& report, bool is_watcher, bool may_grow, Timestamp now);
  // Both ignore a process that is not recorded.
  void begin_wait(std::uint64_t id);
  void end_wait(std::uint64_t id, Timestamp now);
  // Adds what another node knows.
  void merge(const ProcessTable& other);
};

// Sets the members of `instance` that follow from its processes: `processes`, `has_left`, `has_silent_process`,
// `says_goodbye` and, if they poll, `last_alive_at` and `restart_times`. Silences that began before `known_since` prove
// nothing, because a node may have forgotten the goodbye. requires: `instance.max_poll_gap` is set.
void describe_processes(ProcessTable table, Timestamp known_since, Timestamp now, ClientInstance& instance);

}  // namespace cc::service
