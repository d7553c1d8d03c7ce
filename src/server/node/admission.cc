#include "server/node/admission.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "server/node/errors.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "server/node/settings/peers.h"
#include "server/service/cluster/raft_cluster.h"
#include "store/consensus/membership/errors.h"

namespace cc::node {
namespace {

constexpr std::size_t kMaxAdmittedMembers = 256;
constexpr std::chrono::milliseconds kJoinRequestPollInterval{250};
constexpr std::chrono::seconds kAdmissionTimeout{5};

bool can_admit(const consensus::Status& status) {
  const auto self = std::ranges::find(status.members, status.node_id, &consensus::Status::MemberStatus::id);
  return service::accepts_writes(status) && self != status.members.end() && self->type == consensus::MemberType::voter;
}

Result<> admit_node(const NodeAdmissionRules& rules, const consensus::Status::JoinRequest& request, consensus::Log& log,
                    const std::stop_token& stop) {
  TRY(consensus::MembershipChange change, evaluate_join_request(rules, request, log.status().members.size()));
  RaftFuture<void> added;
  log.change_membership(std::move(change), kAdmissionTimeout, added.make_completion_callback());
  return added.get(stop);
}

}  // namespace

Result<consensus::MembershipChange> evaluate_join_request(const NodeAdmissionRules& rules,
                                                          const consensus::Status::JoinRequest& request,
                                                          std::size_t member_count) {
  using Kind = consensus::MembershipChange::Kind;
  const bool is_voter = request.member_type == consensus::MemberType::voter;
  if (!matches_node_pattern(is_voter ? rules.voter_patterns : rules.observer_patterns, request.id)) {
    return fail(errors::NodeNotAdmitted{.setting = is_voter ? "raft.admit_voters" : "raft.admit_observers",
                                        .node = request.id.text()});
  }
  if (is_voter && !request.can_vote) return fail(errors::CertificateOfObserverCannotVote{.node = request.id.text()});
  TRYV(validate_host_port(request.address));
  if (member_count >= kMaxAdmittedMembers) return fail(errors::TooManyMembersToAdmit{.max = kMaxAdmittedMembers});
  return consensus::MembershipChange{
      .kind = is_voter ? Kind::add_voter : Kind::add_observer, .node_id = request.id, .address = request.address};
}

void run_admission_loop(const NodeAdmissionRules& rules, consensus::Log& log, service::AuditWriter& audit,
                        const Clock& clock, const std::stop_token& stop) {
  std::map<NodeId, std::string> rejection_reasons;  // the last reason logged for each pending request
  while (!stop.stop_requested()) {
    interruptible_sleep(kJoinRequestPollInterval, stop);
    const consensus::Status status = log.status();
    std::erase_if(rejection_reasons, [&](const auto& entry) {
      return std::ranges::count(status.join_requests, entry.first, &consensus::Status::JoinRequest::id) == 0;
    });
    if (!can_admit(status)) continue;
    for (const auto& request : status.join_requests) {
      const std::string_view membership = to_string(request.member_type);
      const Result<> added = admit_node(rules, request, log, stop);
      if (added) {
        kLog.info("added a node that asked for it", {{"node", request.id.text()}, {"as", membership}});
        audit.record({.time = clock.wall_time(),
                      .actor = "system",
                      .request_id = random_id(),
                      .action = std::string(to_string(AuditAction::node_add)),
                      .target = fmt::format("node {} at {}", request.id, request.address),
                      .outcome = "done",
                      .message = fmt::format("it asked to join as {}", membership)});
        break;  // the list of requests is now stale
      }
      // Another voter may have been faster.
      if (added.error().is<errors::NodeAlreadyInCluster>() || stop.stop_requested()) continue;
      if (std::exchange(rejection_reasons[request.id], added.error().message) == added.error().message) continue;
      kLog.warn("a node asks to be added, but is not", {{"node", request.id.text()}, {"reason", added.error()}});
    }
  }
}

}  // namespace cc::node
