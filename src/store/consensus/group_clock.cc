#include "store/consensus/group_clock.h"

#include <algorithm>
#include <utility>

#include "base/little_endian.h"

namespace cc::consensus {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kTimeBytes = sizeof(std::uint64_t);
constexpr milliseconds kLatestTime{253'402'300'800'000};  // the year 10000

milliseconds milliseconds_since_epoch(Mono time) {
  return std::chrono::floor<milliseconds>(time.time_since_epoch());
}

std::string encode_time(milliseconds time) {
  std::string bytes(kTimeBytes, '\0');
  put_little_endian(bytes.data(), static_cast<std::uint64_t>(time.count()));
  return bytes;
}

// requires: bytes.size() >= kTimeBytes
milliseconds decode_time(std::string_view bytes) {
  return milliseconds(static_cast<std::int64_t>(get_little_endian<std::uint64_t>(bytes)));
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
  return encode_time(milliseconds_since_epoch(own_.now()));
}

std::string GroupClock::pong(std::string_view request) const {
  if (request.size() != kTimeBytes) return {};
  return std::string(request) + encode_time(own_.wall().time_since_epoch());
}

void GroupClock::pong_received(const NodeId& from, std::string_view response) {
  if (response.size() != 2 * kTimeBytes) return;
  const milliseconds asked = decode_time(response), now = milliseconds_since_epoch(own_.now());
  const milliseconds wall = decode_time(response.substr(kTimeBytes));
  if (asked < milliseconds(0) || asked > now || now - asked >= kTolerance) return;
  if (wall < milliseconds(0) || wall > kLatestTime) return;
  const std::lock_guard lock(mutex_);
  const auto node = others_.find(from);
  if (node == others_.end()) return;
  node->second = wall - (asked + now) / 2;
  update_limits();
}

}  // namespace cc::consensus
