#include "store/consensus/membership/quorum_loss.h"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "store/consensus/membership/errors.h"

namespace cc::consensus {

bool has_lost_quorum(const MemberList& members, const std::map<NodeId, NodeInfo>& known_peers) {
  const auto lost = static_cast<std::size_t>(std::ranges::count_if(members.items, [&](const Member& member) {
    const auto report = known_peers.find(member.node_id);
    return member.type == MemberType::voter && report != known_peers.end() && !report->second.bootstrapped &&
           report->second.member_id != member.member_id;
  }));
  if (members.voter_count() == 2 && lost == 1) return false;  // RaftNode::continue_as_sole_voter()
  return lost > 0 && members.voter_count() - lost < members.quorum_size();
}

Error quorum_loss_error(const std::vector<NodeInfo>& survivors) {
  const auto last_entry = [](const NodeInfo& info) {
    return info.quorum_loss_survivor.value_or(QuorumLossSurvivor{}).last_entry;
  };
  const auto make_code = [&](const NodeInfo& info) {
    return make_quorum_recovery_code(info.node_id, info.member_id, last_entry(info));
  };
  // An observer can claim a vote and any log, but not another certificate.
  const NodeInfo& best = *std::ranges::max_element(survivors, {}, [](const NodeInfo& info) {
    return std::tuple(!info.observer_only, info.quorum_loss_survivor, info.node_id);
  });
  const NodeInfo& latest = *std::ranges::max_element(
      survivors, {}, [&](const NodeInfo& info) { return std::tuple(last_entry(info), info.node_id); });
  Error advice = errors::MajorityLostData{.node = best.node_id.text(), .code = make_code(best)};
  if (last_entry(latest) == last_entry(best)) return advice;
  return std::move(advice).with_advice(
      errors::ObserverHasNewerLog{.node = latest.node_id.text(), .code = make_code(latest)});
}

std::string make_quorum_recovery_code(const NodeId& node, MemberId member_id, const Log::EntryId& last_entry) {
  return fmt::format("{}:{}:{}:{:08x}", node, last_entry.term, last_entry.index, static_cast<std::uint32_t>(member_id));
}

}  // namespace cc::consensus
