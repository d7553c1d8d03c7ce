#include "store/consensus/group_clock.h"

#include <algorithm>
#include <utility>

#include "store/consensus/wire.h"

namespace cc::consensus {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kLatestTime{253'402'300'800'000};  // the year 10000

milliseconds milliseconds_since_epoch(Mono time) {
  return std::chrono::floor<milliseconds>(time.time_since_epoch());
}

// How far `one` is from the middle of the others: from the nearer of the two in the middle if their number is even.
// requires: !others.empty()
milliseconds distance_from(std::vector<milliseconds> others, milliseconds one) {
  std::ranges::sort(others);
  return one - std::clamp(one, others[(others.size() - 1) / 2], others[others.size() / 2]);
}

}  // namespace

GroupClock::Offset GroupClock::own_offset() const {
  return own_.wall().time_since_epoch() - milliseconds_since_epoch(own_.now());
}

Wall GroupClock::wall() const {
  const std::int64_t earliest = earliest_.load(std::memory_order_relaxed);
  const std::int64_t latest = latest_.load(std::memory_order_relaxed);
  const Wall wall = own_.wall();
  if (earliest == -kNoLimit && latest == kNoLimit) return wall;
  const milliseconds mono = milliseconds_since_epoch(own_.now());
  const std::int64_t offset = (wall.time_since_epoch() - mono).count();
  // Not std::clamp: the limits may be from before and after an update.
  return Wall(mono + milliseconds(std::max(std::min(offset, latest), earliest)));
}

void GroupClock::set_members(const NodeId& self, const std::vector<NodeId>& members, std::vector<NodeId> voters) {
  const std::lock_guard lock(mutex_);
  voters_ = std::move(voters);
  self_ = self;
  const auto before = std::exchange(others_, {});
  for (const NodeId& node : members) {
    if (node == self) continue;
    const auto known = before.find(node);
    others_[node] = known == before.end() ? std::nullopt : known->second;
  }
  update_limits();
}

void GroupClock::update_limits() {
  std::vector<Offset> known;
  std::size_t members = 1;
  for (const auto& [node, offset] : others_) {
    if (!voters_.empty() && std::ranges::find(voters_, node) == voters_.end()) continue;
    ++members;
    if (offset) known.push_back(*offset);
  }
  std::ranges::sort(known);
  const std::size_t majority = members / 2 + 1;
  const bool is_known = known.size() >= majority;
  earliest_ = is_known ? (known[known.size() - majority] - kTolerance).count() : -kNoLimit;
  latest_ = is_known ? (known[majority - 1] + kTolerance).count() : kNoLimit;
}

std::vector<ClockDifference> GroupClock::differences() const {
  std::vector<std::pair<NodeId, Offset>> clocks;
  {
    const std::lock_guard lock(mutex_);
    clocks.emplace_back(self_, own_offset());
    for (const auto& [node, offset] : others_) {
      if (offset) clocks.emplace_back(node, *offset);
    }
  }
  std::vector<ClockDifference> found;
  if (clocks.size() == 1) return found;
  for (const auto& [node, offset] : clocks) {
    std::vector<Offset> others;
    for (const auto& [other, its_offset] : clocks) {
      if (other != node) others.push_back(its_offset);
    }
    const Offset ahead = distance_from(std::move(others), offset);
    if (std::chrono::abs(ahead) >= kTolerance) found.push_back({.node = node, .ahead = ahead});
  }
  return found;
}

std::string GroupClock::ping() const {
  peer::Ping out;
  out.set_sent_ms(milliseconds_since_epoch(own_.now()).count());
  return out.SerializeAsString();
}

std::string GroupClock::pong(std::string_view request) const {
  const auto in = parse_as<peer::Ping>(request);
  if (!in || !in->has_sent_ms()) return {};
  peer::Pong out;
  out.set_ping_sent_ms(in->sent_ms());
  out.set_wall_ms(own_.wall().time_since_epoch().count());
  return out.SerializeAsString();
}

void GroupClock::pong_received(const NodeId& from, std::string_view response) {
  const auto in = parse_as<peer::Pong>(response);
  if (!in || !in->has_wall_ms()) return;
  const milliseconds asked(in->ping_sent_ms()), wall(in->wall_ms()), now = milliseconds_since_epoch(own_.now());
  if (asked < milliseconds(0) || asked > now || now - asked >= kTolerance) return;
  if (wall < milliseconds(0) || wall > kLatestTime) return;
  const std::lock_guard lock(mutex_);
  const auto node = others_.find(from);
  if (node == others_.end()) return;
  // The other node has read its clock at some time between `asked` and `now`. A ping that has waited behind a long
  // message is not answered in the middle, so a known offset changes only as far as this response proves.
  node->second = std::clamp(node->second.value_or(wall - (asked + now) / 2), wall - now, wall - asked);
  update_limits();
}

}  // namespace cc::consensus
