#include "store/consensus/state_comparison.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace cc::consensus {

void StateComparison::begin(HashAt state) {
  own_.assign(1, state);
  others_.clear();
  outvoted_at_ = 0;
}

void StateComparison::applied(HashAt result) {
  if (own_.size() == kKeptHashes) own_.pop_front();
  own_.push_back(result);
}

void StateComparison::received(MemberId from, const HashReport& report) {
  Other& other = others_[from];
  if (report.applied.index == 0) other = {};  // it has no state
  check(other);
  // The older hash is kept: a node that is always behind would never reach the newest one.
  const auto keep = [](HashAt& waiting, HashAt reported) {
    if (waiting.index == 0 || reported.index < waiting.index) waiting = reported;
  };
  keep(other.waiting.applied, report.applied);
  keep(other.waiting.confirmed, report.confirmed);
  check(other);
}

std::optional<bool> StateComparison::take_and_compare(HashAt& theirs) const {
  if (theirs.index == 0 || theirs.index > own_.back().index) return std::nullopt;
  const HashAt taken = std::exchange(theirs, {});
  const auto own = std::ranges::lower_bound(own_, taken.index, {}, &HashAt::index);
  if (own->index != taken.index) return std::nullopt;
  return own->hash == taken.hash;
}

void StateComparison::check(Other& other) {
  const HashReport waiting = other.waiting;
  if (const std::optional<bool> equal = take_and_compare(other.waiting.applied)) {
    other.differs = !*equal;
    if (*equal) other.agreed = waiting.applied;
  }
  if (take_and_compare(other.waiting.confirmed) == std::optional(false)) outvoted_at_ = waiting.confirmed.index;
}

StateComparison::Verdict StateComparison::compare(const Members& members, MemberId self) {
  std::erase_if(others_, [&](const auto& other) { return members.find(other.first) == nullptr; });
  Verdict verdict;
  verdict.report.applied = own_.back();
  std::vector<HashAt> of_voters;
  for (const Member& member : members.all) {
    HashAt agreed = own_.back();
    if (member.id != self) {
      Other& other = others_[member.id];
      check(other);
      if (other.differs) verdict.differing.push_back(member.node);
      agreed = other.agreed;
    }
    if (member.membership == Membership::voter) of_voters.push_back(agreed);
  }
  std::ranges::sort(of_voters, std::ranges::greater(), &HashAt::index);
  if (!of_voters.empty()) verdict.report.confirmed = of_voters[of_voters.size() / 2];
  verdict.outvoted_at = outvoted_at_;
  return verdict;
}

}  // namespace cc::consensus
