#include "store/consensus/leader_requests.h"

#include <algorithm>

#include "base/check.h"
#include "store/consensus/errors.h"
#include "store/consensus/extract_if.h"
#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {
namespace {

// After the leader has refused requests. They contain whole commands, so each pause is longer than the one before.
constexpr auto kPause = std::chrono::milliseconds(20), kLongestPause = std::chrono::milliseconds(500);
constexpr auto kReadAgain = std::chrono::milliseconds(100);  // raft-rs does not report lost reads
constexpr int kHandovers = 3;                                // attempts to transfer leadership
constexpr std::size_t kMaxAsked = 8192;                      // commands sent to the leader without a reply
constexpr std::size_t kMaxInFlight = 4096;                   // commands in the log, not committed
// The network drops messages for a node when many bytes wait, also the answers to heartbeats.
constexpr std::size_t kMaxBytesAsked = 8u << 20;

Error no_leader() {
  return errors::NoReachableLeader{};
}

bool is_of_leadership(const Change& change) {
  return change.kind == Change::Kind::transfer || change.kind == Change::Kind::step_down;
}

// Not `unavailable`: that would mean that nothing was done, and the caller would repeat the change.
Error unknown_change() {
  return errors::LeaderChangedDuringChange{};
}

}  // namespace

LeaderRequests::LeaderRequests(Proposals& proposals, Pipeline& pipeline, Send send, std::uint64_t first_id)
    : proposals_(proposals),
      pipeline_(pipeline),
      send_(std::move(send)),
      forwarded_(pipeline, send_, first_id ^ (1ull << 63)),  // both get the same replies
      next_read_(first_id),
      next_id_(first_id) {}

void LeaderRequests::barrier(Mono until, Log::Then then) {
  const std::lock_guard lock(mutex_);
  new_barriers_.push_back({.until = until, .done = when_delivered(until, std::move(then))});
}

void LeaderRequests::change(Change change, Mono until, Log::Then then) {
  const std::lock_guard lock(mutex_);
  new_changes_.push_back({.change = std::move(change), .until = until, .done = when_delivered(until, std::move(then))});
}

// Answers after this node has delivered the entry, so that later reads on this node see it.
std::move_only_function<void(Result<Index>)> LeaderRequests::when_delivered(Mono until, Log::Then then) {
  return [this, until, then = std::move(then)](Result<Index> index) mutable {
    if (!index) return then(std::unexpected(std::move(index).error()));
    pipeline_.when_delivered(*index, until, std::move(then));
  };
}

// --- each turn ---

void LeaderRequests::accept_new() {
  const std::lock_guard lock(mutex_);
  std::ranges::move(std::exchange(new_barriers_, {}), std::back_inserter(barriers_));
  std::ranges::move(std::exchange(new_changes_, {}), std::back_inserter(changes_));
}

void LeaderRequests::run(RaftNode& raft, bool may_append, Mono now) {
  accept_new();
  if (raft.leader() != asked_of_) {
    requeue_unanswered();
    forwarded_.doubt(asked_of_);
    asked_of_ = raft.leader();
    not_before_ = {};
    pause_ = {};
    why_not_.reset();
  }
  read(raft, now);
  answer_changes(raft);
  forwarded_.run(raft.role() == Role::leader ? NodeId() : raft.leader(), now);
  if (raft.role() == Role::leader) return lead(raft, may_append);
  if (!raft.leader().empty() && now >= not_before_) follow(raft.leader(), now);
}

// Barriers that arrive together share one read request. An answer also serves the barriers of earlier requests: they
// began before it was sent.
void LeaderRequests::read(RaftNode& raft, Mono now) {
  const bool again = !reading_.empty() && now - read_asked_ >= kReadAgain;
  if ((again || !barriers_.empty()) && !raft.leader().empty()) {
    const std::uint64_t context = next_read_++;
    if (!barriers_.empty()) reading_[context] = std::exchange(barriers_, {});
    read_asked_ = now;
    raft.read(context);
  }
  for (const cc_read& answer : raft.take_reads()) {
    // An answer for the process before a restart may have any context, and its index is too old.
    if (answer.context >= next_read_) continue;
    const auto later = reading_.upper_bound(answer.context);
    for (auto read = reading_.begin(); read != later; read = reading_.erase(read)) {
      for (Barrier& each : read->second)
        each.done(answer.index);
    }
  }
}

void LeaderRequests::lead(RaftNode& raft, bool may_append) {
  for (Changing& each : std::exchange(changes_, {})) {
    if (each.index == 0) begin(raft, each);
    if (each.done) changes_.push_back(std::move(each));
  }
  if (!may_append || !raft.takes_proposals() || proposals_.empty() || pipeline_.in_flight() >= kMaxInFlight) return;
  std::vector<Proposal> batch = proposals_.take();
  if (const Index first = raft.append(batch); first != 0) {
    pipeline_.sent(std::move(batch), first);
  } else {
    proposals_.put_back(std::move(batch));
  }
}

void LeaderRequests::begin(RaftNode& raft, Changing& changing) {
  const auto hand_over = [&]() -> Result<Index> {
    TRYV(raft.transfer(changing.change.node));
    changing.led_by = raft.leader();
    return 1;
  };
  auto begun = is_of_leadership(changing.change) ? hand_over() : raft.change(changing.change);
  if (begun) {
    changing.index = *begun;
  } else if (begun.error().code == Code::unavailable) {  // may be possible soon
    changing.why_not = std::move(begun).error();
  } else {
    std::exchange(changing.done, {})(std::unexpected(std::move(begun).error()));
  }
}

void LeaderRequests::answer_changes(RaftNode& raft) {
  for (Changing& each : std::exchange(changes_, {})) {
    if (auto outcome = outcome_of(raft, each)) {
      each.done(*std::move(outcome));
    } else {
      changes_.push_back(std::move(each));
    }
  }
}

// A membership change is done when it is applied. A leadership transfer is done when the requested node leads, or, if
// none was requested, any other node than before. None: not done yet.
std::optional<Result<Index>> LeaderRequests::outcome_of(const RaftNode& raft, Changing& changing) {
  const bool leads = raft.role() == Role::leader;
  if (!is_of_leadership(changing.change)) {
    if (changing.index == 0 || !leads || raft.members_index() < changing.index) return std::nullopt;
    return changing.index;
  }
  if (changing.change.kind == Change::Kind::step_down && !leads) return 1;
  const NodeId leader = raft.leader();
  if (leader.empty()) return std::nullopt;
  const bool other_than_before = leader != changing.led_by;
  const NodeId& to = changing.change.node;
  if (!to.empty() ? leader == to : !changing.led_by.empty() && other_than_before) return 1;
  if (other_than_before) changing.index = 0;  // a third node leads now: it gets the request
  if (leads && changing.index != 0 && !raft.transferring()) {
    // On a busy machine the other node may need longer than one election timeout.
    if (++changing.attempts == kHandovers) return fail(errors::LeadershipTransferTimedOut{});
    changing.index = 0;
  }
  return std::nullopt;
}

void LeaderRequests::follow(NodeId leader, Mono now) {
  // Rejects proposals from other nodes, because only the leader handles them: those nodes propose them again.
  proposals_.reject_waiting(no_leader(), [](const Proposal& each) { return each.from_peer; });
  while (asked_.size() < kMaxAsked && bytes_asked_ < kMaxBytesAsked && !proposals_.empty()) {
    for (Proposal& proposal : proposals_.take()) {
      const Entry entry = proposal.entry;
      const auto command = unframe(entry.bytes);
      const Request request{
          .kind = Request::Kind::propose, .timeout = timeout(proposal.until, now), .command = *command};
      bytes_asked_ += proposal.bytes;
      ask(leader, request, std::move(proposal));
    }
  }
  for (Changing& each : std::exchange(changes_, {})) {
    if (each.index != 0) {
      changes_.push_back(std::move(each));
      continue;
    }
    each.led_by = leader;
    const Request request{.kind = Request::Kind::change, .timeout = timeout(each.until, now), .change_to = each.change};
    ask(leader, request, std::move(each));
  }
}

void LeaderRequests::ask(NodeId leader, Request request, Forwarded forwarded) {
  request.id = next_id_++;
  asked_.emplace(request.id, std::move(forwarded));
  send_(leader, encode(request));
}

Log::Timeout LeaderRequests::timeout(Mono until, Mono now) const {
  return std::clamp(std::chrono::ceil<Log::Timeout>(until - now), Log::Timeout(1), Log::Timeout(std::chrono::hours(1)));
}

// --- requests from other nodes ---

void LeaderRequests::handle_request(RaftNode& raft, NodeId from, const Request& request, Mono now) {
  const auto reply = [this, from, id = request.id](Result<std::string> outcome, Index index) {
    send_(from, encode(Reply{.id = id, .outcome = std::move(outcome), .index = index}));
  };
  if (raft.role() != Role::leader) return reply(std::unexpected(with_outcome(no_leader(), false)), 0);
  const auto done = [reply](Result<Index> index) {
    if (!index) return reply(std::unexpected(std::move(index).error()), 0);
    reply(std::string(), *index);
  };
  const Mono until = now + request.timeout;
  switch (request.kind) {
    case Request::Kind::propose:
      proposals_.add(request.command, now, until, true, reply);
      break;
    case Request::Kind::change:
      changes_.push_back({.change = request.change_to, .until = until, .done = done, .from_peer = true});
      break;
    case Request::Kind::forward:
      forwarded_.handle_request(from, request);
      break;
  }
}

void LeaderRequests::handle_reply(Reply reply, Mono now) {
  if (forwarded_.take_reply(reply, now)) return;
  const auto found = asked_.find(reply.id);
  if (found == asked_.end()) return;  // expired, or sent again
  Forwarded forwarded = std::move(found->second);
  asked_.erase(found);
  const bool again = !reply.outcome && reply.outcome.error().code == Code::unavailable;
  if (again) {
    if (now >= not_before_) {  // the first refusal of this round
      pause_ = std::clamp(2 * pause_, kPause, kLongestPause);
      not_before_ = now + pause_;
    }
    why_not_ = unavailable_because(reply.outcome.error());
  } else {
    pause_ = {};
  }
  if (auto* proposal = std::get_if<Proposal>(&forwarded)) {
    CHECK(bytes_asked_ >= proposal->bytes, bytes_asked_, proposal->bytes);
    bytes_asked_ -= proposal->bytes;
    if (again) {
      // The leader may have written the command before it gave up. Proposing it again is safe: StateMachine::apply().
      proposal->in_doubt = proposal->in_doubt || !nothing_was_done(reply.outcome.error());
      std::vector<Proposal> one;
      one.push_back(std::move(*proposal));
      return proposals_.put_back(std::move(one));
    }
    proposals_.done(1, proposal->bytes);
    if (!reply.outcome) {
      proposals_.failed(1);
      const bool in_doubt = proposal->in_doubt || !nothing_was_done(reply.outcome.error());
      return proposal->answer(std::unexpected(with_outcome(std::move(reply.outcome).error(), in_doubt)), 0);
    }
    // Answered after this node has delivered the entry, so that later reads on this node see it.
    pipeline_.when_delivered(reply.index, proposal->until,
                             [answer = std::move(proposal->answer), outcome = std::move(reply.outcome),
                              index = reply.index](Result<> delivered) mutable {
                               if (!delivered) outcome = std::unexpected(std::move(delivered).error());
                               answer(std::move(outcome), index);
                             });
    return;
  }
  auto& changing = std::get<Changing>(forwarded);
  if (again) {
    changes_.push_back(std::move(changing));
  } else if (!reply.outcome) {
    changing.done(std::unexpected(std::move(reply.outcome).error()));
  } else if (is_of_leadership(changing.change)) {
    changing.index = 1;  // done when this node sees the new leader
    changes_.push_back(std::move(changing));
  } else {
    changing.done(reply.index);
  }
}

// --- cancelling ---

void LeaderRequests::ask_again(NodeId node) {
  if (node == asked_of_) requeue_unanswered();
}

// The former leader may not answer any more. Requests that can safely be repeated are sent again.
void LeaderRequests::requeue_unanswered() {
  std::vector<Proposal> proposals;
  bytes_asked_ = 0;
  for (auto& [id, forwarded] : std::exchange(asked_, {})) {
    if (auto* proposal = std::get_if<Proposal>(&forwarded)) {
      proposal->in_doubt = true;
      proposals.push_back(std::move(*proposal));
    } else if (auto& changing = std::get<Changing>(forwarded); is_of_leadership(changing.change)) {
      changes_.push_back(std::move(changing));
    } else {
      changing.done(std::unexpected(unknown_change()));
    }
  }
  proposals_.put_back(std::move(proposals));
  for (auto& [context, barriers] : std::exchange(reading_, {}))
    std::ranges::move(barriers, std::back_inserter(barriers_));
}

void LeaderRequests::stopped_leading(const Error& why, Index commit) {
  proposals_.put_back(pipeline_.take_back(why));
  proposals_.reject_waiting(why, [](const Proposal& each) { return each.from_peer; });
  for (Changing& each : std::exchange(changes_, {})) {
    if (each.index == 0 && each.from_peer) {
      each.done(std::unexpected(no_leader()));
    } else if (each.index == 0 || is_of_leadership(each.change)) {
      changes_.push_back(std::move(each));
    } else if (each.index <= commit) {
      each.done(each.index);
    } else {
      each.done(std::unexpected(unknown_change()));
    }
  }
}

void LeaderRequests::reject_all(const Error& why) {
  stopped_leading(why, 0);
  requeue_unanswered();
  forwarded_.expire(Mono::max(), why);
  accept_new();
  for (Barrier& each : std::exchange(barriers_, {}))
    each.done(std::unexpected(why));
  for (Changing& each : std::exchange(changes_, {}))
    each.done(std::unexpected(why));
}

Error LeaderRequests::not_in_time(const Changing& changing, const Error& why) {
  if (changing.index != 0) {
    return is_of_leadership(changing.change) ? Error(errors::NewLeaderNotKnownYet{})
                                             : Error(errors::MembershipChangeNotCommittedYet{});
  }
  return errors::MembershipChangeNotStarted{.cause = changing.why_not.value_or(why)};
}

void LeaderRequests::expire(Mono now, const std::optional<Error>& reason) {
  accept_new();
  const Error why = reason.value_or(no_leader());
  forwarded_.expire(now, why);
  proposals_.reject_waiting(why, [now](const Proposal& each) { return each.until <= now; });
  std::vector<Proposal> proposals;
  const auto is_late = [now](const auto& each) { return each.until <= now; };
  std::vector<Changing> changes = extract_if(changes_, is_late);
  std::vector<Barrier> barriers = extract_if(barriers_, is_late);
  for (auto& [context, waiting] : reading_)
    std::ranges::move(extract_if(waiting, is_late), std::back_inserter(barriers));
  std::erase_if(reading_, [](const auto& read) { return read.second.empty(); });
  for (auto at = asked_.begin(); at != asked_.end();) {
    bool ended = true;
    if (auto* proposal = std::get_if<Proposal>(&at->second)) {
      ended = is_late(*proposal);
      proposal->in_doubt = proposal->in_doubt || ended;
      if (ended) {
        bytes_asked_ -= proposal->bytes;
        proposals.push_back(std::move(*proposal));
      }
    } else {
      auto& changing = std::get<Changing>(at->second);
      ended = is_late(changing);
      if (ended) changes.push_back(std::move(changing));
    }
    at = ended ? asked_.erase(at) : std::next(at);
  }
  proposals_.reject(std::move(proposals), why);
  for (Barrier& each : barriers)
    each.done(std::unexpected(why));
  for (Changing& each : changes)
    each.done(std::unexpected(not_in_time(each, why)));
}

}  // namespace cc::consensus
