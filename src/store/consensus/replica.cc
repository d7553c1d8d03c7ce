#include "store/consensus/replica.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/consensus/errors.h"
#include "store/consensus/logger.h"
#include "store/consensus/membership/bootstrap.h"

namespace cc::consensus {
namespace {

constexpr std::chrono::milliseconds kLongTurn{10};  // far below half of the time between two progress reports

Error shut_down() {
  return errors::RaftLogShuttingDown{};
}

}  // namespace

// Members send each other a running hash at least once in an election timeout, so twice that is silence for calls.
Replica::Replica(Host host, Options options, StateMachine& machine, LogCallbacks callbacks)
    : clock_(host.clock),
      disk_(host.disk),
      wake_(std::move(host.wake)),
      engine_(host.engine),
      options_(std::move(options)),
      machine_(machine),
      callbacks_(std::move(callbacks)),
      proposals_(options_.max_pending_bytes, [this](std::string_view command) { return machine_.essential(command); }),
      leader_requests_(
          proposals_, pipeline_, [this](const NodeId& to, std::string bytes) { send(to, std::move(bytes)); },
          host.first_id),
      peer_calls_(
          options_.node_id, 2 * options_.election_timeout,
          [this](const NodeId& to, std::string bytes) { send(to, std::move(bytes)); }, host.first_id) {
  proposals_.close(errors::RaftLogOpening{});
}

// --- requests, from any thread ---

void Replica::propose(std::string_view command, Log::Timeout timeout, Log::Answer answer) {
  const Mono now = clock_.now();
  if (auto why = refusal_by_hung_disk(now)) {
    proposals_.failed(1);
    return answer(std::unexpected(with_outcome(*std::move(why), false)));
  }
  if (proposals_.add(command, now, now + timeout, false, once_settled(std::move(answer)))) wake_();
}

void Replica::forward(std::string request, Log::Timeout timeout, Log::Answer answer) {
  const Mono now = clock_.now();
  if (auto why = refusal_by_hung_disk(now)) return answer(std::unexpected(with_outcome(*std::move(why), false)));
  leader_requests_.forwarded().add(std::move(request), now + timeout, once_settled(std::move(answer)));
  wake_();
}

ForwardedRequests::Answer Replica::once_settled(Log::Answer answer) const {
  return [answer = std::move(answer), settled = settled_](Result<std::string> outcome, Index index) mutable {
    if (!outcome || index <= settled->get()) return answer(std::move(outcome));
    settled->when_reached(
        index, [answer = std::move(answer), outcome = std::move(outcome)]() mutable { answer(std::move(outcome)); });
  };
}

void Replica::read_barrier(Log::Timeout timeout, Log::Then then) {
  const Mono now = clock_.now();
  if (auto why = refusal_by_hung_disk(now)) return then(std::unexpected(*std::move(why)));
  leader_requests_.barrier(now + timeout, std::move(then));
  wake_();
}

void Replica::change(Change change, Log::Timeout timeout, Log::Then then) {
  const bool adds = change.kind == Change::Kind::add || change.kind == Change::Kind::add_observer;
  if (adds && options_.secret.empty()) return then(fail(errors::RaftSecretNeededToAddNode{}));
  const Mono now = clock_.now();
  if (auto why = refusal_by_hung_disk(now)) return then(std::unexpected(*std::move(why)));
  leader_requests_.change(std::move(change), now + timeout, std::move(then));
  wake_();
}

void Replica::call(PeerQuestion question, Log::Timeout timeout, Log::Answer answer) {
  peer_calls_.call(std::move(question), clock_.now() + timeout, std::move(answer));
  wake_();
}

void Replica::flush(Log::Then then) {
  pipeline_.when_flushed(std::move(then));
  wake_();
}

void Replica::snapshot_now() {
  snapshot_wanted_ = true;
  wake_();
}

void Replica::stop() {
  stopping_ = true;
  wake_();
}

// --- each turn ---

Mono Replica::turn() {
  CHECK(!stopped());
  pace_.turn_began();
  // Before the tick: after a pause of this thread, the waiting messages show that the others are there.
  take_events();
  if (must_settle_) settle();
  if (raft_) raft_->check();
  const Mono now = clock_.now();
  if (now >= reopen_at_ && !stopping_) reopen();
  if (now >= next_measurement_) measure();
  if (now >= next_tick_) tick(now);
  if (phase_ == Phase::open) {
    check_role();
    if (runs()) handle_requests(now);
    // After that: the disk writes the next batch while this one is applied, and the others have heard what is
    // committed.
    if (!broken_) apply_committed();
    if (broken_ || stopping_) {
      // Committed entries are applied in spite of other failures.
      const Result<> done = pipeline_.commit();
      begin_close(broken_ ? *broken_ : done ? shut_down() : done.error());
    }
  }
  note_long_apply();
  publish();
  peer_calls_.run(status_.leader_id, clock_.now());
  // During a long turn, a node that was left out may have reported that it is back. That is read first.
  must_settle_ = network_ != nullptr && clock_.now() - now >= kLongTurn;
  if (network_ != nullptr && !must_settle_) settle();
  if (pipeline_.flushed()) {
    pipeline_.notify_flushed({});
  } else if (phase_ != Phase::open) {
    pipeline_.notify_flushed(fail(error_));
  }
  finish_close();
  return must_settle_ ? now : std::min({next_tick_, next_measurement_, reopen_at_, pipeline_.commit_due()});
}

// Ticks that were missed are not made up for: a thread that has not run has not listened either.
void Replica::tick(Mono now) {
  // A node that stays alone has no heartbeats: its ticks only check deadlines.
  const Mono::duration interval =
      options_.secret.empty() ? options_.heartbeat_interval : RaftNode::tick_interval(options_);
  next_tick_ = (now - next_tick_ < interval ? next_tick_ : now) + interval;
  leader_requests_.expire(now);
  pipeline_.expire(now);
  if (!runs()) return;
  form_or_join();
  if (!raft_->empty()) discovery_.clear_waits_for();
  note_voters(now);
  wait_for_long_apply(now);
  compare_pace();
  raft_->tick();
  hand_over_if_slow(now);
  discovery_.correct_members(*raft_);
  if (network_ == nullptr) return;
  discovery_.refuse_replaced(*network_, *raft_);
  discovery_.refuse_removed(*network_, *raft_);
  discovery_.check_majority(*raft_);
  discovery_.connect(*network_, *raft_);
  find_site();
  compare_states(now);
  report_voters(now);
}

void Replica::handle_requests(Mono now) {
  if (snapshot_wanted_ && raft_->take_snapshot()) snapshot_wanted_ = false;
  if (refuses_ || (role_ == Role::leader && !proposals_.empty() && !raft_->is_writing())) check_disk();
  catch_up_.check(*raft_,
                  {.to_voter = discovery_.reaches_voter(raft_->members()),
                   .to_majority = discovery_.reaches_majority(raft_->members()),
                   .current = settling_.current(clock_)},
                  now);
  // First: callers that leader_requests_ answers expect the current status.
  if (raft_->leader() != status_.leader_id || raft_->members_index() != published_members_) publish();
  refuse_hopeless_requests(now);
  // While changes are refused, only essential ones wait.
  leader_requests_.run(*raft_, !disk_full_ || takes_essential_, now);
  raft_->flush();
}

// A leader puts off applying until it has told the others what is committed. So all apply a long command at the same
// time, and know why the others are silent. What waits on a leader is limited by Options::max_pending_bytes.
Result<> Replica::apply(Index index, std::string_view command) {
  TRYV(pipeline_.committed(index, command));
  return role_ != Role::leader && pipeline_.is_full() ? pipeline_.commit() : Result<>();
}

void Replica::apply_committed() {
  pipeline_.reached(raft_->applied());
  Result<> done = pipeline_.deliver();
  if (done && (pipeline_.commit_due() <= clock_.now() || pipeline_.flush_is_requested())) done = pipeline_.commit();
  if (!done) failed(std::move(done).error());
}

Result<std::unique_ptr<StateMachine::Snapshot>> Replica::begin_snapshot() {
  auto snapshot = pipeline_.begin_snapshot();
  if (!snapshot && pipeline_.failed()) failed(snapshot.error());
  return snapshot;
}

void Replica::check_role() {
  const Role role = raft_->role();
  if (role == role_) return;
  const Role before = std::exchange(role_, role);
  log.info("role changed", {{"role", to_string(role)}, {"term", raft_->term()}, {"leader", raft_->leader().text()}});
  if (role == Role::leader) {
    ++elections_;
    handovers_ = {};
    callbacks_.leads(true, raft_->term());
  } else if (before == Role::leader) {
    leader_requests_.stopped_leading(errors::LeadershipLostBeforeCommit{}, raft_->commit());
    callbacks_.leads(false, raft_->term());
  }
}

void Replica::settle() {
  const Mono now = clock_.now();
  Settling::Situation situation{
      .slow = pace_.slow(), .stalled = pace_.is_stalled(pace_.oldest_work(now)), .times = pace_.longest()};
  if (phase_ == Phase::open) {
    situation.delivered = pipeline_.applied();
    situation.visible = reached_.visible = pipeline_.visible();
    situation.leads = raft_->role() == Role::leader;
    if (!situation.leads) situation.leader = raft_->leader();
    situation.votes = raft_->members().votes(disk_.member());
    situation.term = raft_->term();
    if (raft_->knows_commit()) situation.committed = raft_->commit();
  } else if (only_voter_) {  // nothing is committed while its log is closed
    situation.delivered = pipeline_.delivered();
    situation.visible = std::max(reached_.visible, pipeline_.delivered());
    situation.committed = reached_.commit;
    situation.leads = situation.votes = true;
  } else {
    situation.closed = true;
  }
  settling_.run(situation, now);
}

// --- opening and closing ---

Result<> Replica::open() {
  measure();
  Result<> opened = open_raft();
  if (opened) opened = check_members();
  if (opened) {
    catch_up_.check(*raft_, {.current = true}, clock_.now());  // only the only voter has caught up by now
    publish();
  } else {
    stopping_ = true;  // the caller reports the error
    begin_close(opened.error());
  }
  return opened;
}

void Replica::connect(Network& network) {
  network_ = &network;
  tick(clock_.now());
  publish();
}

Result<> Replica::open_raft() {
  CHECK(phase_ == Phase::closed && raft_ == nullptr);
  broken_.reset();
  pipeline_.begin();
  storage_ = disk_.open_log();
  RaftNode::Owner& owner = *this;
  raft_ = std::make_unique<RaftNode>(clock_, *storage_, disk_.snapshots(), options_, pace_, owner, engine_);
  TRYV(raft_->open(pipeline_.applied()));
  if (raft_->empty() && options_.secret.empty() && !options_.join && !options_.restore) {
    TRYV(raft_->form(check_bootstrap(options_, disk_.member(), {}).members));
  }
  if (!raft_->empty()) TRYV(pipeline_.belongs_to_log(raft_->snapshot(), raft_->last(), raft_->only_voter()));
  TRYV(pipeline_.commit());
  failures_ = 0;
  phase_ = Phase::open;
  error_ = {};
  proposals_.open();
  check_role();
  check_disk();
  return {};
}

// Checks the settings against the members in the log. The log takes precedence.
Result<> Replica::check_members() const {
  const Members& members = raft_->members();
  if (members.all.size() > 1 && options_.secret.empty()) {
    return fail(errors::RaftSecretNeededByMember{.members = names_of(members)});
  }
  for (const Peer& peer : options_.peers) {
    if (members.empty() || members.find_node(peer.id) != nullptr) continue;
    log.warn(
        "raft.peers has a node that is not a member; the setting is only used to form a new cluster. To add the node: "
        "config-center cluster add",
        {{"node", peer.id.text()}, {"address", peer.address}, {"group", names_of(members)}});
  }
  return {};
}

void Replica::begin_close(Error why) {
  phase_ = Phase::closing;
  ++failures_;
  // Any other code would claim that nothing was done, but that is unknown.
  error_ = unavailable_because(why);
  proposals_.close(error_);
  if (role_ == Role::leader) callbacks_.leads(false, raft_->term());
  role_ = Role::unavailable;
  reached_.commit = std::max(reached_.commit, raft_->commit());
  disk_full_ = refuses_ = takes_essential_ = false;
  leader_requests_.reject_all(error_);
  const std::size_t lost = pipeline_.roll_back(error_) + proposals_.reject_waiting(error_);
  if (!stopping_) log.error("the log failed; it will be reopened", {{"error", why}, {"lost", lost}});
  failed(std::move(why));
  raft_->close();
  publish();
}

void Replica::finish_close() {
  if (phase_ == Phase::closing) raft_->check();
  if (std::exchange(closed_, false)) {
    raft_.reset();
    storage_.reset();
    phase_ = Phase::closed;
    constexpr unsigned kMaxDoublings = 3;
    reopen_at_ = clock_.now() + options_.reopen_delay * (1u << std::min(failures_ - 1, kMaxDoublings));
  }
  if (!stopping_ || phase_ != Phase::closed) return;
  phase_ = Phase::stopped;
  leader_requests_.reject_all(shut_down());
  peer_calls_.stop();
  settled_->set(SettledIndex::kAll);
}

void Replica::reopen() {
  reopen_at_ = Mono::max();
  if (auto opened = open_raft(); opened) {
    log.info("reopened the log", {{"last", raft_->last()}});
  } else {
    begin_close(opened.error());
  }
}

}  // namespace cc::consensus
