// RaftNode: a node that has its log, but not its state.
//
// It requests a snapshot from a leader that has a state. It may be elected itself, because the last acknowledged
// entries may be in no other log. Then it accepts no commands, sends its entries to the others, and transfers
// leadership:
//
//   1. to a voter that has a state and all entries;
//   2. otherwise, if a member needs entries that this log no longer has, to a voter whose log begins earlier.
//
// Nodes report whether they have a state, and where their log begins (NodeInfo). No transfer leads back to a node that
// has led before: after 1 the leader has a state, and after 2 its log begins earlier.
#include <utility>

#include <fmt/format.h>

#include "base/clock.h"
#include "store/consensus/logger.h"
#include "store/consensus/raft_node.h"

namespace cc::consensus {

bool RaftNode::has_state(MemberId member) const {
  return member == self_ ? !missing_state_ : !delegate_.first_index_if_needs_snapshot(member);
}

// What fails here is repeated at the next tick.
void RaftNode::request_missing_state() {
  if (!is_running() || is_transferring_leadership()) return;
  if (role() != Role::leader) {
    // After its request this node accepts no entries until it has the snapshot. A leader without a state would never
    // send one, and could not commit the promotion of a node that has a state.
    if (has_state(status_.leader)) static_cast<void>(cc_raft_request_snapshot(raft_.get()));
  } else if (const MemberId next = choose_successor(); next != 0) {
    no_successor_ = {};
    kLog.info("this node has no state; transferring leadership", {{"to", find_node_id(next).text()}});
    fail_on_error(cc_raft_transfer_leader(raft_.get(), next));
  } else {
    report_no_successor();
  }
  process_ready();
}

// Returns 0 if no voter qualifies yet.
MemberId RaftNode::choose_successor() {
  std::vector<MemberId> with_state;
  MemberId earliest = 0;
  Index first = status_.first;
  for (const Member& member : members_.items) {
    cc_progress progress{};
    const bool can_lead = member.type == MemberType::voter && member.member_id != self_ &&
                          is_recently_active(member.member_id) &&
                          cc_raft_progress(raft_.get(), member.member_id, &progress) && progress.match == status_.last;
    if (!can_lead) continue;
    const std::optional<Index> log_start = delegate_.first_index_if_needs_snapshot(member.member_id);
    if (!log_start) {
      with_state.push_back(member.member_id);
    } else if (*log_start < first) {
      first = *log_start;
      earliest = member.member_id;
    }
  }
  // In turn, because one of them may not reach a majority.
  if (!with_state.empty()) return with_state[transfer_attempts_++ % with_state.size()];
  return status_.needs_snapshot ? earliest : 0;
}

// Empty if a node with a state is catching up, and will take over.
std::string RaftNode::no_successor_reason() const {
  NodeId observer, too_old;
  for (const Member& member : members_.items) {
    if (!is_recently_active(member.member_id) || !has_state(member.member_id)) continue;
    cc_progress progress{};
    if (status_.needs_snapshot && cc_raft_progress(raft_.get(), member.member_id, &progress) &&
        progress.match + 1 < status_.first) {
      too_old = member.node_id;
    } else if (member.type == MemberType::observer) {
      observer = member.node_id;
    } else {
      return {};
    }
  }
  if (!observer.empty()) {
    return fmt::format(
        "the voters have lost their state, and the observer {0} has one: run config-center cluster "
        "promote {0} with that node as the server",
        observer);
  }
  if (!too_old.empty()) {
    return fmt::format(
        "the leader has lost its state, and that of node {} is older than the beginning of the log: "
        "start a node with a newer state, or restore a backup",
        too_old);
  }
  return "all reachable nodes have lost their state: start a node that has one, or restore a backup";
}

// A new leader needs a moment until it has heard from all members.
void RaftNode::report_no_successor() {
  if (no_successor_.term != term()) no_successor_ = {.term = term(), .since = clock_.now()};
  if (clock_.now() - no_successor_.since < options_.election_timeout) return;
  std::string reason = no_successor_reason();
  if (!reason.empty() && reason != no_successor_.reason) kLog.error("changes are not possible", {{"reason", reason}});
  no_successor_.reason = std::move(reason);
}

std::string_view RaftNode::missing_state_message() const {
  if (role() != Role::leader || no_successor_.term != term()) return {};
  return no_successor_.reason;
}

}  // namespace cc::consensus
