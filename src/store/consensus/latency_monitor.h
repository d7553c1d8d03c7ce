// How fast this node works, and whether that is much slower than the others: decision 0063.
//
// A node is judged by its work, because one whose disk hangs still sends heartbeats. It is compared with the other
// voters, because a slow node is only worth replacing by a faster one.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// Of one write to the log, and of one transaction of the state machine. Large ones count as several, so that their
// size does not make a node slow. Zero: there was none.
struct Latencies {
  SteadyTime::duration write{}, apply{};
  friend bool operator==(const Latencies&, const Latencies&) = default;
};

// Log thread only, except where it says otherwise.
class LatencyMonitor {
 public:
  LatencyMonitor(const Clock& clock, const Options& options);

  // --- the work ---
  void on_poll_started() { last_active_at_ = clock_.now(); }
  // A probe measures the disk while there is nothing to append. One write of each kind can be in progress.
  enum class WriteKind { append, probe };
  void on_write_started(WriteKind kind, std::size_t bytes, Index last_index = 0);  // `last_index`: of the entries in it
  void on_write_finished(WriteKind kind);
  void clear_pending_writes();  // the log was closed
  // Exists during each call of the state machine.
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
  SteadyTime::duration total_apply_time() const { return total_apply_time_; }  // since the start

  // --- the comparison ---
  Latencies max_latencies() const;  // of the recent ones, and of a write in progress
  struct VoterStats {
    Index delivered_index = 0;
    Latencies max_latencies;
  };
  // Decides is_slow(). `peers`: the other voters that have reported recently.
  void compare_with_peers(const std::vector<VoterStats>& peers, std::size_t quorum_size);
  bool is_slow() const { return slow_; }
  // A recent write was slow, and no other one shows whether that lasts. Or the process is new, and knows nothing.
  bool should_probe_disk() const;

  // --- any thread ---
  std::optional<PendingWork> oldest_pending_work(SteadyTime now) const;
  bool is_stalled(const std::optional<PendingWork>& oldest) const;  // Status::stalled
  // A write of a slow node has taken an election timeout, or the log thread has been in a call of the disk for so long.
  bool is_disk_hung(SteadyTime now) const;

 private:
  // The last three times, latest first. Each can be long by chance.
  struct RecentSamples {
    std::array<SteadyTime::duration, 3> samples{};
    void add(SteadyTime::duration time);
    SteadyTime::duration min() const;
    SteadyTime::duration max() const;
  };
  struct PendingWrite {
    std::atomic<SteadyTime> started_at = SteadyTime::max();  // the greatest time: there is none
    std::int64_t size_units = 1;
    SteadyTime::duration apply_time_at_start{};  // when it began
  };

  SteadyTime::duration write_latency(const PendingWrite& write, SteadyTime now) const;
  SteadyTime::duration pending_write_latency() const;
  bool is_write_hung() const;

  const Clock& clock_;
  const SteadyTime::duration timeout_;  // the election timeout, and at least a second
  std::array<PendingWrite, 2> pending_writes_;
  std::atomic<SteadyTime> last_active_at_;  // the last sign of the log thread
  std::atomic<bool> applying_ = false;
  std::atomic<SteadyTime> uncommitted_since_ = SteadyTime::max();
  Index commit_index_ = 0, appending_index_ = 0;  // the latter: by the append in progress
  Index uncommitted_index_ = 0;                   // the entry that has waited since then

  RecentSamples write_latencies_, transaction_latencies_;
  SteadyTime last_write_at_{}, last_transaction_at_{};
  Index last_transaction_index_ = 0;
  SteadyTime::duration total_apply_time_{}, apply_time_at_last_commit_{};
  std::atomic<bool> slow_ = false;
};

}  // namespace cc::consensus
