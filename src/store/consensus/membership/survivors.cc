#include "store/consensus/membership/survivors.h"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "store/consensus/membership/errors.h"

namespace cc::consensus {

bool has_lost_majority(const Members& members, const std::map<NodeId, NodeInfo>& met) {
  const auto lost = static_cast<std::size_t>(std::ranges::count_if(members.all, [&](const Member& member) {
    const auto report = met.find(member.node);
    return member.membership == Membership::voter && report != met.end() && !report->second.formed &&
           report->second.member != member.id;
  }));
  if (members.voters() == 2 && lost == 1) return false;  // RaftNode::continue_as_only_voter()
  return lost > 0 && members.voters() - lost < members.majority();
}

Error advise_recovery(const std::vector<NodeInfo>& survivors) {
  const auto end_of = [](const NodeInfo& each) { return each.survivor.value_or(Survivor{}).end; };
  const auto code_of = [&](const NodeInfo& each) { return recovery_code_of(each.node, each.member, end_of(each)); };
  // An observer can claim a vote and any log, but not another certificate.
  const NodeInfo& best = *std::ranges::max_element(
      survivors, {}, [](const NodeInfo& each) { return std::tuple(!each.observer_only, each.survivor, each.node); });
  const NodeInfo& newest = *std::ranges::max_element(
      survivors, {}, [&](const NodeInfo& each) { return std::tuple(end_of(each), each.node); });
  Error advice = errors::MajorityLostData{.node = best.node.text(), .code = code_of(best)};
  if (end_of(newest) == end_of(best)) return advice;
  return std::move(advice).with_advice(
      errors::ObserverHasNewerLog{.node = newest.node.text(), .code = code_of(newest)});
}

std::string recovery_code_of(const NodeId& node, MemberId folder, const Log::LastEntry& end) {
  return fmt::format("{}:{}:{}:{:08x}", node, end.term, end.index, static_cast<std::uint32_t>(folder));
}

}  // namespace cc::consensus
