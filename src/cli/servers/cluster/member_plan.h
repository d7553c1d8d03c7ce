// The steps that make the members of a cluster equal to a list. Each is chosen from the present members alone, so the
// work can be interrupted and repeated.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "contract/cluster/nodes.h"

namespace cc::cli {

// node-d@10.0.0.4:7848; a usage error for other text.
Result<contract::AddMemberRequest> parse_cluster_member(const std::string& text);
// Parses two comma-separated lists of them, which may be empty. Returns a usage error if a node is listed twice.
Result<std::vector<contract::AddMemberRequest>> parse_cluster_members(std::string_view voters,
                                                                      std::string_view observers);

struct DesiredMembership {
  std::vector<contract::AddMemberRequest> members;
  std::string removable_pattern = "*";  // patterns: members that are not listed are left alone unless they match
  // The nodes are started and stopped afterwards: new ones are not waited for, and the others only lose their votes.
  bool is_prepare_phase = false;
  // Those that leave are being stopped. A removed node cannot answer the changes that it has forwarded, so they stay
  // members, without a vote, until they are silent.
  bool is_finish_phase = false;
};

struct MembershipStep {
  enum class Kind { done, wait, add, promote, demote, remove, transfer_leadership };
  Kind kind = Kind::done;
  contract::AddMemberRequest member{};  // the address and `observer` only for add
  std::string wait_reason{};            // wait: a translated sentence
};

// `cluster`: up to date, and with what the leader knows of the members.
MembershipStep plan_next_membership_step(const contract::ClusterStatus& cluster, const DesiredMembership& desired);

// The group after the step, if new nodes catch up at once.
contract::ClusterStatus simulate_membership_step(contract::ClusterStatus cluster, const MembershipStep& step);

// Whether the member says that it is slow, stalled or left behind. That is also known without a leader.
bool is_degraded(const contract::MemberInfo& member);
// Whether the leader hears from the member, it reports no trouble, and it lacks no more than it would under load.
bool is_in_sync(const contract::MemberInfo& member);
// requires: !is_in_sync(member). A translated sentence.
std::string describe_sync_problem(const contract::MemberInfo& member);

}  // namespace cc::cli
