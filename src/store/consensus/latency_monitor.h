// Measures this node's write and apply latencies, and detects when it is much slower than its peers (decision 0063).
//
// Heartbeats cannot show this, because a node with a hung disk still sends them. The baseline is the other voters,
// because a slow node is only worth replacing with a faster one.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// The durations of one log write and one state machine transaction, or zero if there was none. They are scaled by size,
// so that large operations do not make a node look slow.
struct Latencies {
  SteadyTime::duration write{}, apply{};
  friend bool operator==(const Latencies&, const Latencies&) = default;
};

// Log thread only, unless noted otherwise. The clock must outlive the monitor.
class LatencyMonitor {
 public:
  LatencyMonitor(const Clock& clock, const Options& options);

  // --- measurement ---
  void on_event_loop_iteration() { last_active_at_ = clock_.now(); }
  // A probe measures the disk while there is nothing to append. One write of each kind can be in progress.
  enum class WriteKind { append, probe };
  // For an append, `last_index` is the last entry being written.
  void on_write_started(WriteKind kind, std::size_t bytes, Index last_index = 0);
  void on_write_finished(WriteKind kind);
  void clear_pending_writes();  // Call when the log is closed.
  // Counts its own lifetime as apply time. Create one around each call to the state machine. Must not be nested.
  class ScopedApplyTimer {
   public:
    explicit ScopedApplyTimer(LatencyMonitor& monitor);
    ScopedApplyTimer(const ScopedApplyTimer&) = delete;
    ~ScopedApplyTimer();

   private:
    LatencyMonitor& monitor_;
    const SteadyTime started_at_;
  };
  void on_transaction_committed(Index last_index, std::size_t command_count, std::size_t bytes);
  void on_log_advanced(Index last_index, Index commit_index);
  SteadyTime::duration total_apply_time() const { return total_apply_time_; }

  // --- comparison ---
  // Returns the worst of the recent samples, including any write in progress.
  Latencies max_latencies() const;
  struct VoterStats {
    Index delivered_index = 0;
    Latencies max_latencies;
  };
  // Updates is_slower_than_peers(). `peers` are the other voters that have reported recently.
  void update_slow_status(const std::vector<VoterStats>& peers, std::size_t quorum_size);
  bool is_slower_than_peers() const { return slow_; }
  // Returns true if the disk is idle and needs a new sample: a recent write was slow, or there are too few samples.
  bool should_probe_disk() const;

  // --- any thread ---
  std::optional<PendingWork> oldest_pending_work(SteadyTime now) const;
  bool is_stalled(const std::optional<PendingWork>& oldest_work) const;  // Status::stalled
  // Returns true if this node is slow and a write has been pending for an election timeout, or if the log thread itself
  // has been blocked on the disk for that long.
  bool is_disk_hung(SteadyTime now) const;

 private:
  // The last three samples, latest first. A single one could be an outlier.
  struct RecentSamples {
    std::array<SteadyTime::duration, 3> samples{};
    void add(SteadyTime::duration time);
    SteadyTime::duration min() const;
    SteadyTime::duration max() const;
  };
  struct PendingWrite {
    std::atomic<SteadyTime> started_at = SteadyTime::max();  // max() if no write is pending.
    std::int64_t size_units = 1;
    SteadyTime::duration apply_time_at_start{};
  };

  SteadyTime::duration write_latency(const PendingWrite& write, SteadyTime now) const;
  SteadyTime::duration pending_write_latency() const;
  bool is_write_hung() const;

  const Clock& clock_;
  const SteadyTime::duration timeout_;  // the election timeout, and at least a second
  std::array<PendingWrite, 2> pending_writes_;
  std::atomic<SteadyTime> last_active_at_;  // When the log thread last made progress.
  std::atomic<bool> applying_ = false;
  std::atomic<SteadyTime> uncommitted_since_ = SteadyTime::max();
  Index commit_index_ = 0, appending_index_ = 0;  // The latter is the last entry of the pending append.
  Index uncommitted_index_ = 0;                   // The entry that has waited since uncommitted_since_.

  RecentSamples write_latencies_, transaction_latencies_;
  SteadyTime last_write_at_{}, last_transaction_at_{};
  Index last_transaction_index_ = 0;
  SteadyTime::duration total_apply_time_{}, apply_time_at_last_commit_{};
  std::atomic<bool> slow_ = false;
};

}  // namespace cc::consensus
