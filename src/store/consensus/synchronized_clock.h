// The time of the group. It decides about freeze times, schedules and expiry, so it must not depend on the node that a
// client asks.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "model/node_id.h"

namespace cc::consensus {

struct ClockSkew {
  NodeId node;
  std::chrono::milliseconds offset;  // of the clocks of the other nodes; negative: behind them
  friend bool operator==(const ClockSkew&, const ClockSkew&) = default;
};

// The clock of this node. If a majority of the nodes has another time, the difference is corrected, except for
// kSkewTolerance. A group of two nodes has no such majority, so each keeps its time there. The other clocks are
// compared with the monotonic clock of this node, so a jump of its own wall clock has no effect. Thread-safe.
class SynchronizedClock final : public Clock {
 public:
  static constexpr std::chrono::milliseconds kSkewTolerance{1000};

  explicit SynchronizedClock(const Clock& local_clock) : local_clock_(local_clock) {}
  SteadyTime now() const override { return local_clock_.now(); }
  Timestamp wall_time() const override;
  // The uncorrected clock, for times of files on this machine.
  const Clock& local_clock() const { return local_clock_; }

  // `self` may be in `members`. Clocks of other nodes are ignored. Only `voters` correct the time; empty: all members.
  void set_members(const NodeId& self, const std::vector<NodeId>& members, std::vector<NodeId> voters = {});
  // The members whose clocks differ from those of the others by kSkewTolerance or more.
  std::vector<ClockSkew> skews() const;

  // How the clock of another node is read: it answers the content of make_ping() with that of make_pong().
  std::string make_ping() const;
  std::string make_pong(std::string_view request) const;
  // Ignores an empty pong, which is that of a node without a SynchronizedClock, and one that took too long to be exact.
  void on_pong(const NodeId& from, std::string_view response);

 private:
  using Offset = std::chrono::milliseconds;  // of a wall clock from the monotonic clock of this node
  static constexpr std::int64_t kNoLimit = std::numeric_limits<std::int64_t>::max();

  Offset local_offset() const;
  void update_offset_bounds() REQUIRES(mutex_);

  const Clock& local_clock_;
  std::atomic<std::int64_t> min_offset_ms_ = -kNoLimit, max_offset_ms_ = kNoLimit;  // of the offset, in milliseconds
  mutable Mutex mutex_;
  NodeId self_ GUARDED_BY(mutex_);
  std::vector<NodeId> voters_ GUARDED_BY(mutex_);
  std::map<NodeId, std::optional<Offset>> peer_offsets_ GUARDED_BY(mutex_);  // nullopt: not known yet
};

}  // namespace cc::consensus
