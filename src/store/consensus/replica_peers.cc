// Replica: messages of other nodes, and what it compares with them.
#include <algorithm>
#include <utility>

#include "store/consensus/logger.h"
#include "store/consensus/membership/errors.h"
#include "store/consensus/replica.h"

namespace cc::consensus {

void Replica::send(const NodeId& to, std::string bytes) {
  if (network_ != nullptr) network_->send(to, std::move(bytes));
}

// --- on the network's thread ---

void Replica::received(NodeId from, std::string message) {
  auto decoded = decode(std::move(message));
  if (!decoded) {  // a later release may send such messages all the time
    if (warned_of_unknown_ != Mono{} && clock_.now() - warned_of_unknown_ < std::chrono::minutes(1)) return;
    warned_of_unknown_ = clock_.now();
    log.warn("dropped an unknown message", {{"node", from.text()}, {"reason", decoded.error()}});
    return;
  }
  // Here, because a node whose log thread hangs must learn that its clients have a better one.
  if (const auto* report = std::get_if<ProgressReport>(&decoded->what)) settling_.arrived(from, *report, clock_.now());
  {
    constexpr std::size_t kMaxEvents = 65536;  // the log thread hangs. Messages may be lost at any time
    const std::lock_guard lock(events_mutex_);
    if (events_.size() >= kMaxEvents) return;
  }
  post([this, from, decoded = *std::move(decoded)]() mutable { handle_message(from, std::move(decoded)); });
}

// Heartbeats and their responses wait behind a long message, so its bytes take their place.
void Replica::receiving(NodeId from) {
  post([this, from] {
    if (runs()) raft_->alive(member_of(from));
  });
}

void Replica::hello_received(const NodeInfo& info) {
  post([this, info] { handle_hello(info); });
}

void Replica::connection_lost(NodeId node) {
  post([this, node] {
    discovery_.connection_lost(node);
    peer_calls_.connection_lost(node);
    settling_.connection_lost(node);
    leader_requests_.forwarded().doubt(node);
    leader_requests_.ask_again(node);
  });
}

void Replica::process_ended(NodeId node) {
  post([this, node] {
    if (runs()) raft_->process_ended(member_of(node));
  });
}

void Replica::refused(const Peer& by, const Error& why) {
  post([this, by, why] {
    if (!is_trusted(by.id)) {  // it must not make this node stop
      log.error("this node and another one refuse each other",
                {{"node", by.id.text()}, {"address", by.address}, {"reason", why}});
    } else if (discovery_.refused(by, why, raft())) {
      callbacks_.refused(why);
    }
  });
}

void Replica::post(std::move_only_function<void()> event) {
  bool first = false;
  {
    const std::lock_guard lock(events_mutex_);
    first = events_.empty();
    events_.push_back(std::move(event));
  }
  if (first) wake_();
}

// --- on the log thread ---

void Replica::take_events() {
  std::vector<std::move_only_function<void()>> events;
  {
    const std::lock_guard lock(events_mutex_);
    events.swap(events_);
  }
  for (auto& event : events)
    event();
}

void Replica::handle_message(const NodeId& from, Received received) {
  if (!runs() || !admit(from, received)) return;
  const Mono now = clock_.now();
  peer_calls_.heard(from, now);
  if (const auto* message = std::get_if<RaftMessage>(&received.what)) {
    const MemberId member = member_of(from);
    if (member == 0) return;  // the node is being rejected
    discovery_.heard(from);
    if (message->snapshot) {
      raft_->receive_snapshot(member, std::string(message->bytes));
    } else {
      raft_->receive(member, message->bytes);
    }
  } else if (auto* request = std::get_if<Request>(&received.what)) {
    std::optional<std::string> corrected;
    if (request->kind == Request::Kind::propose && options_.clock != nullptr)
      corrected = machine_.with_leader_time(request->command, options_.clock->wall());
    if (corrected) request->command = *corrected;
    leader_requests_.handle_request(*raft_, from, *request, now);
  } else if (auto* call = std::get_if<CallRequest>(&received.what)) {
    const Member* const sender = raft_->members().find(member_of(from));
    if (sender == nullptr) return;
    if (sender->membership != Membership::voter) call->question.asker = from;  // only a leader asks for others
    peer_calls_.handle_request(from, std::move(*call), now);
  } else if (auto* response = std::get_if<CallResponse>(&received.what)) {
    peer_calls_.handle_response(from, std::move(*response));
  } else if (auto* progress = std::get_if<ProgressReport>(&received.what)) {
    // No change waits for a node that was removed. A leader that has not applied the removal yet still offers it
    // leases.
    if (raft_->members().find(disk_.member()) == nullptr) progress->committed = 0;
    settling_.received(from, *progress, now);
    // The responses of a follower wait for its disk, and for entries that are on their way to it. One whose disk alone
    // hangs does not count: it would keep a leader in office that cannot commit.
    constexpr int kTimeoutsOfAHang = 10;
    const bool hangs = progress->slow && progress->times.write >= kTimeoutsOfAHang * options_.election_timeout;
    if (role_ == Role::leader && progress->follows == raft_->term() && !hangs) raft_->alive(member_of(from));
  } else if (const auto* report = std::get_if<HashReport>(&received.what)) {
    if (const MemberId member = member_of(from); raft_->members().find(member) != nullptr)
      pipeline_.comparison().received(member, *report);
  } else {
    leader_requests_.handle_reply(std::move(std::get<Reply>(received.what)), now);
  }
}

void Replica::handle_hello(const NodeInfo& info) {
  trust_.certificate_seen(info.node, info.observer_only);  // first: a node can provoke the refusal of its hello
  if (claims_id_of_another(info)) {
    network_->refuse(info.node, errors::MemberIdOfAnotherNode{.node = info.node.text()});
    return;
  }
  if (auto fine = discovery_.hello_received(info); !fine) {
    network_->refuse(info.node, std::move(fine).error());
    return;
  }
  leader_requests_.ask_again(info.node);  // requests or replies may have been lost with the old connection
  if (!is_open()) return;
  raft_->hello_received(info.member);
  form_or_join();
}

void Replica::form_or_join() {
  if (!raft_->empty()) return;
  if (auto outcome = discovery_.form_or_join(*raft_); !outcome) failed(std::move(outcome).error());
  if (discovery_.may_restore() && !std::exchange(restoring_, true)) callbacks_.may_restore();
}

void Replica::fetch(const Peer& from, const SnapshotReference& reference, const Path& into) {
  Peer leader = from;
  // The leader may have joined after the snapshot, whose members are all that a new node knows.
  if (const NodeInfo* const info = discovery_.info_of(leader.id); info != nullptr && leader.address.empty())
    leader.address = info->address;
  network_->fetch(leader, disk_.snapshots().file(reference).filename().string(), into, [this, into](Result<> how) {
    post([this, into, how = std::move(how)]() mutable {
      if (raft_) raft_->fetched(into, std::move(how));
    });
  });
}

// What a node says of itself is newer than the log. Observers that name no site may be far away, so they form a site of
// their own. Thus no observer can make voters wait for it, unless these name a site.
void Replica::find_site() {
  const bool observes = raft_->observes();
  std::vector<Settling::Other> others;
  bool has_voters = false;
  for (const Member& member : raft_->members().all) {
    const bool self = member.node == options_.node_id;
    const NodeInfo* const info = discovery_.info_of(member.node);
    const bool same_name = (info != nullptr ? info->site : member.site) == options_.site;
    const bool same_kind = (member.membership == Membership::observer) == observes;
    const bool same_site = self || (same_name && (same_kind || !options_.site.empty()));
    const bool votes = member.membership == Membership::voter;
    has_voters = has_voters || (same_site && votes);
    if (!self) others.push_back({.node = member.node, .same_site = same_site, .votes = votes});
  }
  settling_.set_members(others, Settling::lease_for(options_, has_voters));
}

void Replica::compare_clocks() {
  if (options_.clock == nullptr) return;
  std::vector<ClockDifference> clocks = options_.clock->differences();
  const auto own = std::ranges::find(clocks, options_.node_id, &ClockDifference::node);
  const bool differs = own != clocks.end();
  if (differs && !clock_differs_) {
    log.warn("the clock of this node differs from those of the other nodes: synchronise it",
             {{"ahead_ms", own->ahead.count()}});
  } else if (!differs && clock_differs_) {
    log.info("the clock of this node agrees with those of the other nodes again");
  }
  clock_differs_ = differs;
  const std::lock_guard lock(status_mutex_);
  status_.clocks = std::move(clocks);
}

void Replica::compare_states(Mono now) {
  StateComparison::Verdict verdict = pipeline_.comparison().compare(raft_->members(), disk_.member());
  if (verdict.outvoted_at != 0) callbacks_.outvoted(verdict.outvoted_at);
  // An unchanged report is repeated, because messages may be lost.
  if (verdict.report != reported_ || now - reported_at_ >= options_.election_timeout) {
    reported_ = verdict.report;
    reported_at_ = now;
    for (const Member& member : raft_->members().all) {
      if (member.node != options_.node_id) send(member.node, encode(reported_));
    }
  }
  if (verdict.differing == status_.other_states) return;
  for (const NodeId& node : verdict.differing) {
    if (std::ranges::find(status_.other_states, node) == status_.other_states.end())
      log.error("another node has other results for the same log entries", {{"node", node.text()}});
  }
  const std::lock_guard lock(status_mutex_);
  status_.other_states = std::move(verdict.differing);
}

}  // namespace cc::consensus
