// The cluster's wall clock. Freezes, schedules and expiry depend on it, so it must not vary with the node that a client
// uses.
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
  std::chrono::milliseconds offset;  // How far ahead of the other nodes it is; negative if behind.
  friend bool operator==(const ClockSkew&, const ClockSkew&) = default;
};

// The local clock, corrected to within kSkewTolerance of the majority. In a two-node cluster neither can be outvoted,
// so each keeps its own time. Peer clocks are tracked relative to the local monotonic clock, so a jump of the local
// wall clock does not disturb them.
//
// Thread-safe. The local clock must outlive this object.
class SynchronizedClock final : public Clock {
 public:
  static constexpr std::chrono::milliseconds kSkewTolerance{1000};

  explicit SynchronizedClock(const Clock& local_clock) : local_clock_(local_clock) {}
  SteadyTime now() const override { return local_clock_.now(); }
  Timestamp wall_time() const override;
  // Returns the uncorrected clock, for comparison with local file times.
  const Clock& local_clock() const { return local_clock_; }

  // Sets the nodes whose clocks are tracked; `members` may include `self`. Only `voters` can correct the time, or all
  // members if it is empty.
  void set_members(const NodeId& self, const std::vector<NodeId>& members, std::vector<NodeId> voters = {});
  // Returns the members whose clocks differ from the median of the others by kSkewTolerance or more.
  std::vector<ClockSkew> skews() const;

  // To sample a peer's clock, send it make_ping(). It responds with make_pong(), which goes to on_pong().
  std::string make_ping() const;
  std::string make_pong(std::string_view ping) const;
  // Ignores empty pongs, which nodes without a SynchronizedClock send, and those that took too long to be accurate.
  void on_pong(const NodeId& from, std::string_view pong);

 private:
  using Offset = std::chrono::milliseconds;  // A wall clock minus the local monotonic clock.
  static constexpr std::int64_t kNoLimit = std::numeric_limits<std::int64_t>::max();

  Offset local_offset() const;
  void update_offset_bounds() REQUIRES(mutex_);

  const Clock& local_clock_;
  std::atomic<std::int64_t> min_offset_ms_ = -kNoLimit, max_offset_ms_ = kNoLimit;
  mutable Mutex mutex_;
  NodeId self_ GUARDED_BY(mutex_);
  std::vector<NodeId> voters_ GUARDED_BY(mutex_);
  std::map<NodeId, std::optional<Offset>> peer_offsets_ GUARDED_BY(mutex_);  // nullopt: not known yet
};

}  // namespace cc::consensus
