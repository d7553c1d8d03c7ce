#include "server/node/admission.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "server/node/errors.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "server/node/settings/peers.h"
#include "server/service/cluster/raft_group.h"
#include "store/consensus/membership/errors.h"

namespace cc::node {
namespace {

constexpr std::size_t kMaxAdmittedMembers = 256;
constexpr std::chrono::milliseconds kLookForApplicants{250};
constexpr std::chrono::seconds kAdmissionTimeout{5};

bool may_admit(const consensus::Status& status) {
  const auto self = std::ranges::find(status.servers, status.node_id, &consensus::Status::Server::id);
  return service::takes_changes(status) && self != status.servers.end() &&
         self->membership == consensus::Membership::voter;
}

Result<> add_applicant(const AdmissionRules& rules, const consensus::Status::Applicant& applicant, consensus::Log& log,
                       const std::stop_token& stop) {
  TRY(consensus::Change change, admit(rules, applicant, log.status().servers.size()));
  LogFuture<void> added;
  log.change(std::move(change), kAdmissionTimeout, added.callback());
  return added.get(stop);
}

}  // namespace

Result<consensus::Change> admit(const AdmissionRules& rules, const consensus::Status::Applicant& applicant,
                                std::size_t members) {
  using Kind = consensus::Change::Kind;
  const bool votes = applicant.membership == consensus::Membership::voter;
  if (!matches_node(votes ? rules.voters : rules.observers, applicant.id)) {
    return fail(errors::NodeNotAdmitted{.setting = votes ? "raft.admit_voters" : "raft.admit_observers",
                                        .node = applicant.id.text()});
  }
  if (votes && !applicant.may_vote) return fail(errors::CertificateOfObserverCannotVote{.node = applicant.id.text()});
  TRYV(check_address(applicant.address));
  if (members >= kMaxAdmittedMembers) return fail(errors::TooManyMembersToAdmit{.max = kMaxAdmittedMembers});
  return consensus::Change{
      .kind = votes ? Kind::add : Kind::add_observer, .node = applicant.id, .address = applicant.address};
}

void admit_nodes(const AdmissionRules& rules, consensus::Log& log, service::AuditWriter& audit, const Clock& clock,
                 const std::stop_token& stop) {
  std::map<NodeId, std::string> refused;  // the reason that was logged last, for the nodes that still ask
  while (!stop.stop_requested()) {
    interruptible_sleep(kLookForApplicants, stop);
    const consensus::Status status = log.status();
    std::erase_if(refused, [&](const auto& each) {
      return std::ranges::count(status.applicants, each.first, &consensus::Status::Applicant::id) == 0;
    });
    if (!may_admit(status)) continue;
    for (const auto& applicant : status.applicants) {
      const std::string_view as = to_string(applicant.membership);
      const Result<> added = add_applicant(rules, applicant, log, stop);
      if (added) {
        kLog.info("added a node that asked for it", {{"node", applicant.id.text()}, {"as", as}});
        audit.record({.time = clock.wall(),
                      .actor = "system",
                      .request_id = random_id(),
                      .action = std::string(to_string(AuditAction::node_add)),
                      .target = fmt::format("node {} at {}", applicant.id, applicant.address),
                      .outcome = "done",
                      .message = fmt::format("it asked to join as {}", as)});
        break;  // the list is old now
      }
      // Another voter may have been faster.
      if (added.error().is<errors::NodeAlreadyInCluster>() || stop.stop_requested()) continue;
      if (std::exchange(refused[applicant.id], added.error().message) == added.error().message) continue;
      kLog.warn("a node asks to be added, but is not", {{"node", applicant.id.text()}, {"reason", added.error()}});
    }
  }
}

}  // namespace cc::node
