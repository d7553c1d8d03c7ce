// The time of the group. It decides about freeze times, schedules and expiry, so it must not depend on the node that a
// client asks.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "model/node_id.h"

namespace cc::consensus {

struct ClockDifference {
  NodeId node;
  std::chrono::milliseconds ahead;  // of the clocks of the other nodes; negative: behind them
  friend bool operator==(const ClockDifference&, const ClockDifference&) = default;
};

// The clock of this node. If a majority of the nodes has another time, the difference is corrected, except for
// kTolerance. A group of two nodes has no such majority, so each keeps its time there. The other clocks are compared
// with the monotonic clock of this node, so a jump of its own wall clock has no effect. Thread-safe.
class GroupClock final : public Clock {
 public:
  static constexpr std::chrono::milliseconds kTolerance{1000};

  explicit GroupClock(const Clock& own) : own_(own) {}
  Mono now() const override { return own_.now(); }
  Wall wall() const override;
  // The uncorrected clock, for times of files on this machine.
  const Clock& own() const { return own_; }

  // `self` may be in `members`. Clocks of other nodes are ignored. Only `voters` correct the time; empty: all members.
  void set_members(const NodeId& self, const std::vector<NodeId>& members, std::vector<NodeId> voters = {});
  // The members whose clocks differ from those of the others by kTolerance or more.
  std::vector<ClockDifference> differences() const;

  // How the clock of another node is read: it answers the content of ping() with that of pong().
  std::string ping() const;
  std::string pong(std::string_view request) const;
  // Ignores an empty pong, which is that of a node without a GroupClock, and one that took too long to be exact.
  void pong_received(const NodeId& from, std::string_view response);

 private:
  using Offset = std::chrono::milliseconds;  // of a wall clock from the monotonic clock of this node
  static constexpr std::int64_t kNoLimit = std::numeric_limits<std::int64_t>::max();

  Offset own_offset() const;
  void update_limits();  // requires: mutex_ is held

  const Clock& own_;
  std::atomic<std::int64_t> earliest_ = -kNoLimit, latest_ = kNoLimit;  // of the offset, in milliseconds
  mutable std::mutex mutex_;
  NodeId self_;                                     // guarded by mutex_
  std::vector<NodeId> voters_;                      // guarded by mutex_
  std::map<NodeId, std::optional<Offset>> others_;  // guarded by mutex_; nullopt: not known yet
};

}  // namespace cc::consensus
