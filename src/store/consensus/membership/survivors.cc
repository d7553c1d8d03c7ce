#include "store/consensus/membership/survivors.h"

#include <algorithm>
#include <cstdint>
#include <tuple>

#include <fmt/format.h>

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

// An observer can claim any log, but not another certificate.
const NodeInfo& best_survivor(const std::vector<NodeInfo>& survivors) {
  return *std::ranges::max_element(
      survivors, {}, [](const NodeInfo& each) { return std::tuple(!each.observer_only, each.survivor, each.node); });
}

std::string recovery_code_of(const NodeId& node, MemberId folder, const Log::LastEntry& end) {
  return fmt::format("{}:{}:{}:{:08x}", node, end.term, end.index, static_cast<std::uint32_t>(folder));
}

}  // namespace cc::consensus
