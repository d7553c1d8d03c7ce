// Admits nodes that request to join (raft.join_as), as far as this node's settings allow (decision 0049).
#pragma once

#include <stop_token>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "server/service/audit/audit_writer.h"
#include "store/consensus/log.h"

namespace cc::node {

struct NodeAdmissionRules {
  std::string voter_patterns, observer_patterns;  // for matches_node_pattern()
};

// Returns the membership change that adds the requesting node, or the reason for rejecting it. `member_count` is the
// current size of the cluster.
Result<consensus::MembershipChange> evaluate_join_request(const NodeAdmissionRules& rules,
                                                          const consensus::Status::JoinRequest& request,
                                                          std::size_t member_count);

// Handles join requests until `stop` is requested, blocking the calling thread. Every voter admits the nodes connected
// to it, because they may not know the leader's address.
void run_admission_loop(const NodeAdmissionRules& rules, consensus::Log& log, service::AuditWriter& audit,
                        const Clock& clock, const std::stop_token& stop);

}  // namespace cc::node
