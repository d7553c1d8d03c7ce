// Plans the steps that bring a cluster's membership in line with a desired list. Each step depends only on the current
// members, so the process can be interrupted and resumed. Sends no requests.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "contract/cluster/nodes.h"

namespace cc::cli {

// Parses a member such as "node-d@10.0.0.4:7848". Fails with a usage error if it is malformed.
Result<contract::AddMemberRequest> parse_cluster_member(const std::string& text);
// Parses two comma-separated lists of members, which may be empty. Fails with a usage error if a node is listed twice.
Result<std::vector<contract::AddMemberRequest>> parse_cluster_members(std::string_view voters,
                                                                      std::string_view observers);

struct DesiredMembership {
  std::vector<contract::AddMemberRequest> members;
  std::string removable_nodes_glob = "*";  // unlisted members are only removed if they match these patterns
  // Set before nodes are started and stopped. New nodes are not waited for, and departing nodes only lose their votes.
  bool is_before_scaling = false;
  // Set while departing nodes are being stopped. A removed node could not respond to the changes that it has forwarded,
  // so they remain non-voting members until they go silent.
  bool defer_removal_until_stopped = false;
};

struct MembershipStep {
  enum class Kind { done, wait, add, promote, demote, remove, transfer_leadership };
  Kind kind = Kind::done;
  contract::AddMemberRequest member{};  // the address and `observer` are only set for Kind::add
  std::string wait_reason{};            // a translated message, for Kind::wait
};

// Returns the next step. `cluster` must be up to date and include the leader's view of the members.
MembershipStep plan_next_membership_step(const contract::ClusterStatus& cluster, const DesiredMembership& desired);

// Returns the cluster status after `step`, assuming that new nodes catch up immediately.
contract::ClusterStatus simulate_membership_step(contract::ClusterStatus cluster, const MembershipStep& step);

// Returns true if the member reports that it is slow, stalled or left behind. Works without a leader.
bool is_degraded(const contract::MemberInfo& member);
// Returns true if the leader can reach the member, it is not degraded, and it lags no more than is normal under load.
bool is_in_sync(const contract::MemberInfo& member);
// Returns a translated explanation.
// requires: !is_in_sync(member)
std::string describe_sync_problem(const contract::MemberInfo& member);

}  // namespace cc::cli
