#include "cli/servers/cluster/member_plan.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <tuple>
#include <utility>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "server/node/settings/peers.h"

namespace cc::cli {
namespace {

constexpr std::uint64_t kMaxEntriesBehind = 1024;

bool has_vote(const contract::MemberInfo& member) {
  return member.membership == "voter";
}

const contract::AddMemberRequest* find_desired_member(const DesiredMembership& desired,
                                                      const contract::MemberInfo& member) {
  const auto found = std::ranges::find(desired.members, member.node, &contract::AddMemberRequest::node);
  return found == desired.members.end() ? nullptr : &*found;
}

// What the member must give up: nothing (done), its vote (demote), or its membership (remove).
MembershipStep::Kind required_downgrade(const contract::MemberInfo& member, const DesiredMembership& desired) {
  const contract::AddMemberRequest* const listed = find_desired_member(desired, member);
  if (listed != nullptr ? !listed->observer : !node::matches_node_pattern(desired.removable_nodes_glob, member.node))
    return MembershipStep::Kind::done;
  const bool keeps_serving =
      desired.is_before_scaling || (desired.defer_removal_until_stopped && member.reachable.value_or(false));
  if (listed == nullptr && !keeps_serving) return MembershipStep::Kind::remove;
  return member.membership == "observer" ? MembershipStep::Kind::done : MembershipStep::Kind::demote;
}

// The end of a sentence about the member; empty if its oldest work is unknown.
std::string format_oldest_work(const contract::MemberInfo& member) {
  if (!member.oldest_work) return "";
  const std::string age = format_duration(std::chrono::ceil<std::chrono::seconds>(member.oldest_work->age));
  if (member.oldest_work->kind == "write") return tr(": a disk write has been pending for {}", age);
  if (member.oldest_work->kind == "apply") return tr(": it has been applying changes for {}", age);
  return tr(": a change has been waiting for a majority for {}", age);
}

MembershipStep make_wait_step(std::string reason) {
  return {.kind = MembershipStep::Kind::wait, .wait_reason = std::move(reason)};
}

// `step` takes the vote of `voter`. Returns it if that is safe, and otherwise what must happen before.
MembershipStep guard_voter_removal(const contract::ClusterStatus& cluster, const DesiredMembership& desired,
                                   const contract::MemberInfo& voter, MembershipStep step) {
  std::size_t staying = 0;
  std::vector<const contract::MemberInfo*> in_sync;
  for (const contract::MemberInfo& member : cluster.members) {
    if (required_downgrade(member, desired) != MembershipStep::Kind::done) continue;
    // A voter that works is kept until those that replace it vote.
    if (member.membership == "joining" && find_desired_member(desired, member) != nullptr &&
        voter.reachable.value_or(true))
      return make_wait_step(describe_sync_problem(member));
    if (!has_vote(member)) continue;
    ++staying;
    if (is_in_sync(member)) in_sync.push_back(&member);
  }
  if (2 * in_sync.size() <= staying) {
    return make_wait_step(
        tr("node {} must keep its vote: of the {} remaining voters, only {} are responding and have caught up, "
           "which is not a majority",
           voter.node.text(), staying, in_sync.size()));
  }
  if (!voter.is_leader) return step;
  const contract::MemberInfo* const successor = std::ranges::min(in_sync, {}, &contract::MemberInfo::lag_entries);
  return {.kind = MembershipStep::Kind::transfer_leadership, .member = {.node = successor->node}};
}

}  // namespace

Result<contract::AddMemberRequest> parse_cluster_member(const std::string& text) {
  const std::size_t at = text.find('@');
  const auto node = NodeId::parse(std::string_view(text).substr(0, at), "the node");
  const auto address = parse_host_and_port(at == std::string::npos ? "" : std::string_view(text).substr(at + 1));
  if (!node || !address || address->port == 0) {
    return usage_error(
        tr("\"{}\" is not NODE@HOST:PORT: specify raft.node_id and raft.address of the new node, for example "
           "node-d@10.0.0.4:7848",
           text));
  }
  return contract::AddMemberRequest{.node = *node, .address = text.substr(at + 1)};
}

Result<std::vector<contract::AddMemberRequest>> parse_cluster_members(std::string_view voters,
                                                                      std::string_view observers) {
  std::vector<contract::AddMemberRequest> members;
  for (const bool observer : {false, true}) {
    const std::string_view list = trim(observer ? observers : voters);
    if (list.empty()) continue;
    for (const std::string_view text : split(list, ',')) {
      TRY(contract::AddMemberRequest member, parse_cluster_member(std::string(trim(text))));
      if (std::ranges::count(members, member.node, &contract::AddMemberRequest::node) > 0)
        return usage_error(tr("node {} is listed twice", member.node.text()));
      member.observer = observer;
      members.push_back(std::move(member));
    }
  }
  return members;
}

bool is_degraded(const contract::MemberInfo& member) {
  return member.slow || member.stalled || member.persistently_stale;
}

bool is_in_sync(const contract::MemberInfo& member) {
  return member.membership != "joining" && member.reachable.value_or(false) && member.match_index > 0u &&
         member.lag_entries <= kMaxEntriesBehind && !is_degraded(member);
}

std::string describe_sync_problem(const contract::MemberInfo& member) {
  if (member.stalled) return tr("node {} is stalled", member.node.text()) + format_oldest_work(member);
  if (member.slow) return tr("node {} is much slower than the others", member.node.text()) + format_oldest_work(member);
  if (member.persistently_stale) return tr("node {} has fallen behind: its data is stale", member.node.text());
  return member.reachable.value_or(false)
             ? tr("node {} has not caught up", member.node.text())
             : tr("node {} at {} is not responding to the leader", member.node.text(), member.address);
}

MembershipStep plan_next_membership_step(const contract::ClusterStatus& cluster, const DesiredMembership& desired) {
  using Kind = MembershipStep::Kind;
  // New nodes vote only when they have caught up, so adding is always safe.
  for (const contract::AddMemberRequest& listed : desired.members) {
    const auto member = std::ranges::find(cluster.members, listed.node, &contract::MemberInfo::node);
    if (member != cluster.members.end()) {
      if (!listed.observer && member->membership == "observer") return {.kind = Kind::promote, .member = listed};
      continue;
    }
    const auto replaced = std::ranges::find(cluster.members, listed.address, &contract::MemberInfo::address);
    if (replaced == cluster.members.end() || required_downgrade(*replaced, desired) != Kind::remove)
      return {.kind = Kind::add, .member = listed};
  }
  std::vector<contract::MemberInfo> departing = cluster.members;
  std::erase_if(departing,
                [&](const contract::MemberInfo& member) { return required_downgrade(member, desired) == Kind::done; });
  if (!departing.empty()) {
    // Silent nodes go first, since they add nothing to a majority. The node that handles this command goes last.
    const contract::MemberInfo next = std::ranges::min(departing, {}, [&](const contract::MemberInfo& candidate) {
      return std::tuple(candidate.reachable, candidate.node == cluster.node_id, has_vote(candidate),
                        candidate.is_leader);
    });
    MembershipStep step{.kind = required_downgrade(next, desired), .member = {.node = next.node}};
    return has_vote(next) ? guard_voter_removal(cluster, desired, next, std::move(step)) : step;
  }
  for (const contract::MemberInfo& member : cluster.members) {
    const bool is_listed = find_desired_member(desired, member) != nullptr;
    if (is_listed && !desired.is_before_scaling && !is_in_sync(member))
      return make_wait_step(describe_sync_problem(member));
    if (!is_listed && desired.defer_removal_until_stopped &&
        node::matches_node_pattern(desired.removable_nodes_glob, member.node))
      return make_wait_step(tr("node {} will be removed once it stops, but it is still running", member.node.text()));
  }
  return {};
}

contract::ClusterStatus simulate_membership_step(contract::ClusterStatus cluster, const MembershipStep& step) {
  using Kind = MembershipStep::Kind;
  const NodeId& node = step.member.node;
  if (step.kind == Kind::add)
    cluster.members.push_back(
        {.node = node, .membership = "observer", .reachable = true, .match_index = 1, .lag_entries = 0});
  if (step.kind == Kind::remove)
    std::erase_if(cluster.members, [&](const auto& candidate) { return candidate.node == node; });
  const bool gets_vote = step.kind == Kind::promote || (step.kind == Kind::add && !step.member.observer);
  for (contract::MemberInfo& member : cluster.members) {
    if (step.kind == Kind::transfer_leadership) member.is_leader = member.node == node;
    if (member.node != node) continue;
    if (gets_vote) member.membership = "voter";
    if (step.kind == Kind::demote) member.membership = "observer";
  }
  return cluster;
}

}  // namespace cc::cli
