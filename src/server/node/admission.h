// Adds the nodes that ask for it (raft.join_as), as far as the settings of this node allow (decision 0049).
#pragma once

#include <stop_token>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "server/service/audit/audit_writer.h"
#include "store/consensus/log.h"

namespace cc::node {

struct AdmissionRules {
  std::string voter_patterns, observer_patterns;  // for matches_node_pattern()
};

// The change that adds the applicant to a cluster of so many members, or why it is not added.
Result<consensus::MembershipChange> evaluate_join_request(const AdmissionRules& rules,
                                                          const consensus::Status::JoinRequest& request,
                                                          std::size_t member_count);

// Runs until `stop` is requested. Any voter adds the nodes that are connected to it, because they may not know the
// address of the leader.
void run_admission_loop(const AdmissionRules& rules, consensus::Log& log, service::AuditWriter& audit,
                        const Clock& clock, const std::stop_token& stop);

}  // namespace cc::node
