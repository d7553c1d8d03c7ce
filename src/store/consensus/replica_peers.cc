// Replica: messages of other nodes, and what it compares with them.
#include <algorithm>
#include <utility>

#include "base/mutex.h"
#include "store/consensus/logger.h"
#include "store/consensus/membership/errors.h"
#include "store/consensus/replica.h"

namespace cc::consensus {

void Replica::send(const NodeId& to, std::string bytes) {
  if (network_ != nullptr) network_->send(to, std::move(bytes));
}

// --- on the network's thread ---

void Replica::on_message(NodeId from, std::string message) {
  auto decoded = decode_message(std::move(message));
  if (!decoded) {  // a later version may send such messages all the time
    if (unknown_message_warned_at_ != SteadyTime{} &&
        clock_.now() - unknown_message_warned_at_ < std::chrono::minutes(1))
      return;
    unknown_message_warned_at_ = clock_.now();
    kLog.warn("dropped an unknown message", {{"node", from.text()}, {"reason", decoded.error()}});
    return;
  }
  // Record this on the network thread, so that a node whose log thread hangs still learns that it is behind.
  if (const auto* report = std::get_if<ProgressReport>(&decoded->content))
    read_lease_.record_report_arrival(from, *report, clock_.now());
  {
    constexpr std::size_t kMaxEvents = 65536;  // Reached if the log thread hangs. Message loss is always safe.
    const MutexLock lock(events_mutex_);
    if (events_.size() >= kMaxEvents) return;
  }
  post([this, from, decoded = *std::move(decoded)]() mutable { handle_message(from, std::move(decoded)); });
}

// Heartbeats and their responses queue behind a long message, so its bytes count as a sign of life instead.
void Replica::on_partial_message(NodeId from) {
  post([this, from] {
    if (is_running()) raft_->mark_alive(find_member_id(from));
  });
}

void Replica::on_hello(const NodeInfo& info) {
  post([this, info] { handle_hello(info); });
}

void Replica::on_disconnected(NodeId node) {
  post([this, node] {
    discovery_.on_disconnected(node);
    peer_rpc_.on_disconnected(node);
    read_lease_.on_disconnected(node);
    router_.forwarder().shorten_request_deadlines(node);
    router_.resend_in_flight(node);
  });
}

void Replica::on_peer_exited(NodeId node) {
  post([this, node] {
    if (is_running()) raft_->on_peer_exited(find_member_id(node));
  });
}

void Replica::on_rejected_by_peer(const Peer& peer, const Error& error) {
  post([this, peer, error] {
    if (!is_trusted(peer.id)) {  // it must not make this node stop
      kLog.error("this node and another one refuse each other",
                 {{"node", peer.id.text()}, {"address", peer.address}, {"reason", error}});
    } else if (discovery_.on_rejected_by_peer(peer, error, raft())) {
      callbacks_.on_rejected_by_peers(error);
    }
  });
}

void Replica::post(std::move_only_function<void()> event) {
  bool first = false;
  {
    const MutexLock lock(events_mutex_);
    first = events_.empty();
    events_.push_back(std::move(event));
  }
  if (first) wake_();
}

// --- on the log thread ---

void Replica::process_events() {
  std::vector<std::move_only_function<void()>> events;
  {
    const MutexLock lock(events_mutex_);
    events.swap(events_);
  }
  for (auto& event : events)
    event();
}

void Replica::handle_message(const NodeId& from, DecodedMessage decoded) {
  if (!is_running() || !admit_message(from, decoded)) return;
  const SteadyTime now = clock_.now();
  peer_rpc_.record_contact(from, now);
  if (const auto* message = std::get_if<RaftMessage>(&decoded.content)) {
    const MemberId member = find_member_id(from);
    if (member == 0) return;  // the node is being rejected
    discovery_.record_contact(from);
    if (message->is_snapshot) {
      raft_->handle_snapshot_offer(member, std::string(message->bytes));
    } else {
      raft_->step(member, message->bytes);
    }
  } else if (auto* request = std::get_if<LeaderRequest>(&decoded.content)) {
    std::optional<std::string> corrected;
    if (request->kind == LeaderRequest::Kind::propose && options_.clock != nullptr)
      corrected = state_machine_.restamp_command(request->payload, options_.clock->wall_time());
    if (corrected) request->payload = *corrected;
    router_.handle_request(*raft_, from, *request, now);
  } else if (auto* call = std::get_if<PeerQueryRequest>(&decoded.content)) {
    const Member* const sender = raft_->members().find(find_member_id(from));
    if (sender == nullptr) return;
    if (sender->type != MemberType::voter) call->query.origin_node = from;  // Only a leader relays queries.
    peer_rpc_.handle_request(from, std::move(*call), now);
  } else if (auto* response = std::get_if<PeerQueryResponse>(&decoded.content)) {
    peer_rpc_.handle_response(from, std::move(*response));
  } else if (auto* progress = std::get_if<ProgressReport>(&decoded.content)) {
    // No change waits for a node that was removed. A leader that has not applied the removal yet still offers it
    // leases.
    if (raft_->members().find(disk_.member_id()) == nullptr) progress->commit_index = 0;
    read_lease_.on_report(from, *progress, now);
    // The responses of a follower wait for its disk, and for entries that are on their way to it. One whose disk alone
    // hangs does not count: it would keep a leader in office that cannot commit.
    constexpr int kHungDiskTimeouts = 10;
    const bool is_hung = progress->slow && progress->latencies.write >= kHungDiskTimeouts * options_.election_timeout;
    if (role_ == Role::leader && progress->follower_term == raft_->term() && !is_hung)
      raft_->mark_alive(find_member_id(from));
  } else if (const auto* report = std::get_if<StateHashReport>(&decoded.content)) {
    if (const MemberId member = find_member_id(from); raft_->members().find(member) != nullptr)
      pipeline_.hash_checker().on_report(member, *report);
  } else {
    router_.handle_response(std::move(std::get<LeaderResponse>(decoded.content)), now);
  }
}

void Replica::handle_hello(const NodeInfo& info) {
  trust_.set_observer_only(info.node_id, info.observer_only);  // First, since a peer can get its hello rejected.
  if (has_conflicting_member_id(info)) {
    network_->reject_peer(info.node_id, errors::MemberIdOfAnotherNode{.node = info.node_id.text()});
    return;
  }
  // The member ID of a restored node derives from its backup. Nodes that disagree on it ignore each other's votes.
  if (const Member* const listed = raft_ ? raft_->members().find_by_node_id(info.node_id) : nullptr;
      info.restore_id != 0 && listed != nullptr && is_placeholder_member_id(listed->member_id) &&
      listed->member_id != info.member_id) {
    network_->reject_peer(
        info.node_id, errors::NodesRestoredDifferently{.node = info.node_id.text(), .peer = options_.node_id.text()});
    return;
  }
  if (auto accepted = discovery_.on_hello(info); !accepted) {
    network_->reject_peer(info.node_id, std::move(accepted).error());
    return;
  }
  router_.resend_in_flight(info.node_id);  // requests or replies may have been lost with the old connection
  if (!is_open()) return;
  raft_->on_peer_connected(info.member_id);
  bootstrap_or_join();
}

void Replica::bootstrap_or_join() {
  if (!raft_->is_log_empty()) return;
  if (auto outcome = discovery_.bootstrap_or_join(*raft_); !outcome) on_failure(std::move(outcome).error());
  if (discovery_.is_ready_to_restore_backup() && !std::exchange(restoring_, true))
    callbacks_.on_ready_to_restore_backup();
}

void Replica::fetch_snapshot(const Peer& from, const SnapshotReference& reference, const Path& destination) {
  Peer leader = from;
  // The leader may have joined after the snapshot, whose members are all that a new node knows.
  if (const NodeInfo* const info = discovery_.find_peer_info(leader.id); info != nullptr && leader.address.empty())
    leader.address = info->address;
  network_->fetch_file(leader, disk_.snapshot_store().file_path(reference).filename().string(), destination,
                       [this, destination](Result<> result) {
                         post([this, destination, result = std::move(result)]() mutable {
                           if (raft_) raft_->on_snapshot_fetched(destination, std::move(result));
                         });
                       });
}

// What a node says of itself is newer than the log. Observers that name no site may be far away, so they form a site of
// their own. Thus no observer can make voters wait for it, unless these name a site.
void Replica::update_site_peers() {
  const bool self_is_observer = raft_->is_observer();
  std::vector<ReadLease::PeerInfo> peers;
  bool has_voters = false;
  for (const Member& member : raft_->members().items) {
    const bool self = member.node_id == options_.node_id;
    const NodeInfo* const info = discovery_.find_peer_info(member.node_id);
    const bool same_name = (info != nullptr ? info->site : member.site) == options_.site;
    const bool same_kind = (member.type == MemberType::observer) == self_is_observer;
    const bool same_site = self || (same_name && (same_kind || !options_.site.empty()));
    const bool is_voter = member.type == MemberType::voter;
    has_voters = has_voters || (same_site && is_voter);
    if (!self) peers.push_back({.node = member.node_id, .same_site = same_site, .is_voter = is_voter});
  }
  read_lease_.set_peers(peers, ReadLease::lease_duration(options_, has_voters));
}

void Replica::check_clock_skew() {
  if (options_.clock == nullptr) return;
  std::vector<ClockSkew> clocks = options_.clock->skews();
  const auto local = std::ranges::find(clocks, options_.node_id, &ClockSkew::node);
  const bool differs = local != clocks.end();
  if (differs && !clock_skewed_) {
    kLog.warn("the clock of this node differs from those of the other nodes: synchronise it",
              {{"ahead_ms", local->offset.count()}});
  } else if (!differs && clock_skewed_) {
    kLog.info("the clock of this node agrees with those of the other nodes again");
  }
  clock_skewed_ = differs;
  const MutexLock lock(status_mutex_);
  status_.clock_skews = std::move(clocks);
}

void Replica::check_state_hashes(SteadyTime now) {
  StateHashChecker::CheckResult result =
      pipeline_.hash_checker().compare_with_peers(raft_->members(), disk_.member_id());
  if (result.diverged_index != 0) callbacks_.on_state_diverged(result.diverged_index);
  // An unchanged report is repeated, because messages may be lost.
  if (result.report != last_hash_report_ || now - hash_reported_at_ >= options_.election_timeout) {
    last_hash_report_ = result.report;
    hash_reported_at_ = now;
    for (const Member& member : raft_->members().items) {
      if (member.node_id != options_.node_id) send(member.node_id, encode(last_hash_report_));
    }
  }
  if (result.diverged_members == status_.diverged_members) return;
  for (const NodeId& node : result.diverged_members) {
    if (std::ranges::find(status_.diverged_members, node) == status_.diverged_members.end())
      kLog.error("another node has other results for the same log entries", {{"node", node.text()}});
  }
  const MutexLock lock(status_mutex_);
  status_.diverged_members = std::move(result.diverged_members);
}

}  // namespace cc::consensus
