#include "store/consensus/synchronized_clock.h"

#include <algorithm>
#include <utility>

#include "base/mutex.h"
#include "store/consensus/wire.h"

namespace cc::consensus {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kMaxWallTime{253'402'300'800'000};  // the year 10000

milliseconds milliseconds_since_epoch(SteadyTime time) {
  return std::chrono::floor<milliseconds>(time.time_since_epoch());
}

// How far `value` is from the middle of the others: from the nearer of the two in the middle if their number is even.
// requires: !others.empty()
milliseconds distance_from_median(std::vector<milliseconds> others, milliseconds value) {
  std::ranges::sort(others);
  return value - std::clamp(value, others[(others.size() - 1) / 2], others[others.size() / 2]);
}

}  // namespace

SynchronizedClock::Offset SynchronizedClock::local_offset() const {
  return local_clock_.wall_time().time_since_epoch() - milliseconds_since_epoch(local_clock_.now());
}

Timestamp SynchronizedClock::wall_time() const {
  const std::int64_t earliest = min_offset_ms_.load(std::memory_order_relaxed);
  const std::int64_t latest = max_offset_ms_.load(std::memory_order_relaxed);
  const Timestamp wall = local_clock_.wall_time();
  if (earliest == -kNoLimit && latest == kNoLimit) return wall;
  const milliseconds steady = milliseconds_since_epoch(local_clock_.now());
  const std::int64_t offset = (wall.time_since_epoch() - steady).count();
  // Not std::clamp: the limits may be from before and after an update.
  return Timestamp(steady + milliseconds(std::max(std::min(offset, latest), earliest)));
}

void SynchronizedClock::set_members(const NodeId& self, const std::vector<NodeId>& members,
                                    std::vector<NodeId> voters) {
  const MutexLock lock(mutex_);
  voters_ = std::move(voters);
  self_ = self;
  const auto before = std::exchange(peer_offsets_, {});
  for (const NodeId& node : members) {
    if (node == self) continue;
    const auto known = before.find(node);
    peer_offsets_[node] = known == before.end() ? std::nullopt : known->second;
  }
  update_offset_bounds();
}

void SynchronizedClock::update_offset_bounds() {
  std::vector<Offset> known;
  std::size_t members = 1;
  for (const auto& [node, offset] : peer_offsets_) {
    if (!voters_.empty() && std::ranges::find(voters_, node) == voters_.end()) continue;
    ++members;
    if (offset) known.push_back(*offset);
  }
  std::ranges::sort(known);
  const std::size_t majority = members / 2 + 1;
  const bool is_known = known.size() >= majority;
  min_offset_ms_ = is_known ? (known[known.size() - majority] - kSkewTolerance).count() : -kNoLimit;
  max_offset_ms_ = is_known ? (known[majority - 1] + kSkewTolerance).count() : kNoLimit;
}

std::vector<ClockSkew> SynchronizedClock::skews() const {
  std::vector<std::pair<NodeId, Offset>> clocks;
  {
    const MutexLock lock(mutex_);
    clocks.emplace_back(self_, local_offset());
    for (const auto& [node, offset] : peer_offsets_) {
      if (offset) clocks.emplace_back(node, *offset);
    }
  }
  std::vector<ClockSkew> found;
  if (clocks.size() == 1) return found;
  for (const auto& [node, offset] : clocks) {
    std::vector<Offset> others;
    for (const auto& [other, other_offset] : clocks) {
      if (other != node) others.push_back(other_offset);
    }
    const Offset ahead = distance_from_median(std::move(others), offset);
    if (std::chrono::abs(ahead) >= kSkewTolerance) found.push_back({.node = node, .offset = ahead});
  }
  return found;
}

std::string SynchronizedClock::make_ping() const {
  peer::Ping out;
  out.set_sent_ms(milliseconds_since_epoch(local_clock_.now()).count());
  return out.SerializeAsString();
}

std::string SynchronizedClock::make_pong(std::string_view ping) const {
  const auto in = parse_proto<peer::Ping>(ping);
  if (!in || !in->has_sent_ms()) return {};
  peer::Pong out;
  out.set_ping_sent_ms(in->sent_ms());
  out.set_wall_ms(local_clock_.wall_time().time_since_epoch().count());
  return out.SerializeAsString();
}

void SynchronizedClock::on_pong(const NodeId& from, std::string_view pong) {
  const auto in = parse_proto<peer::Pong>(pong);
  if (!in || !in->has_wall_ms()) return;
  const milliseconds sent_at(in->ping_sent_ms()), wall(in->wall_ms()),
      now = milliseconds_since_epoch(local_clock_.now());
  if (sent_at < milliseconds(0) || sent_at > now || now - sent_at >= kSkewTolerance) return;
  if (wall < milliseconds(0) || wall > kMaxWallTime) return;
  const MutexLock lock(mutex_);
  const auto node = peer_offsets_.find(from);
  if (node == peer_offsets_.end()) return;
  // The peer read its clock between `sent_at` and `now`. The first estimate assumes the midpoint, which is wrong for a
  // ping queued behind a long message. So a known offset moves only as far as this response proves it must.
  node->second = std::clamp(node->second.value_or(wall - (sent_at + now) / 2), wall - now, wall - sent_at);
  update_offset_bounds();
}

}  // namespace cc::consensus
