#include "store/consensus/replica.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/consensus/errors.h"
#include "store/consensus/logger.h"
#include "store/consensus/membership/bootstrap.h"

namespace cc::consensus {
namespace {

constexpr std::chrono::milliseconds kLongPollThreshold{10};  // far below half of the time between two progress reports

Error shutdown_error() {
  return errors::RaftLogShuttingDown{};
}

}  // namespace

// Members exchange running hashes at least once per election timeout, so PeerRpc can treat twice that silence as a
// failure.
Replica::Replica(Dependencies dependencies, Options options, StateMachine& state_machine, LogCallbacks callbacks)
    : clock_(dependencies.clock),
      disk_(dependencies.disk),
      wake_(std::move(dependencies.wake_event_loop)),
      engine_options_(dependencies.engine_options),
      options_(std::move(options)),
      state_machine_(state_machine),
      callbacks_(std::move(callbacks)),
      proposals_(options_.max_pending_bytes,
                 [this](std::string_view command) { return state_machine_.is_allowed_on_full_disk(command); }),
      router_(
          proposals_, pipeline_, [this](const NodeId& to, std::string bytes) { send(to, std::move(bytes)); },
          dependencies.first_request_id),
      peer_rpc_(
          options_.node_id, 2 * options_.election_timeout,
          [this](const NodeId& to, std::string bytes) { send(to, std::move(bytes)); }, dependencies.first_request_id) {
  proposals_.close(errors::RaftLogOpening{});
}

// --- requests, from any thread ---

void Replica::propose(std::string_view command, Log::Timeout timeout, Log::ResponseCallback on_response) {
  const SteadyTime now = clock_.now();
  if (auto error = hung_disk_error(now)) {
    proposals_.record_failures(1);
    return on_response(std::unexpected(annotate_proposal_error(*std::move(error), false)));
  }
  if (proposals_.enqueue(command, now, now + timeout, false, defer_until_propagated(std::move(on_response)))) wake_();
}

void Replica::forward_request(std::string request, Log::Timeout timeout, Log::ResponseCallback on_response) {
  const SteadyTime now = clock_.now();
  if (auto error = hung_disk_error(now))
    return on_response(std::unexpected(annotate_proposal_error(*std::move(error), false)));
  router_.forwarder().enqueue(std::move(request), now + timeout, defer_until_propagated(std::move(on_response)));
  wake_();
}

RequestForwarder::ResponseCallback Replica::defer_until_propagated(Log::ResponseCallback on_response) const {
  return [on_response = std::move(on_response), propagated = propagation_tracker_](Result<std::string> outcome,
                                                                                   Index index) mutable {
    if (!outcome || index <= propagated->site_propagated_index()) return on_response(std::move(outcome));
    propagated->notify_when_reached(index,
                                    [on_response = std::move(on_response), outcome = std::move(outcome)]() mutable {
                                      on_response(std::move(outcome));
                                    });
  };
}

void Replica::read_barrier(Log::Timeout timeout, Log::DoneCallback callback) {
  const SteadyTime now = clock_.now();
  if (auto error = hung_disk_error(now)) return callback(std::unexpected(*std::move(error)));
  router_.read_barrier(now + timeout, std::move(callback));
  wake_();
}

void Replica::change_membership(MembershipChange change, Log::Timeout timeout, Log::DoneCallback callback) {
  const bool adds =
      change.kind == MembershipChange::Kind::add_voter || change.kind == MembershipChange::Kind::add_observer;
  if (adds && options_.cluster_secret.empty()) return callback(fail(errors::RaftSecretNeededToAddNode{}));
  const SteadyTime now = clock_.now();
  if (auto error = hung_disk_error(now)) return callback(std::unexpected(*std::move(error)));
  router_.change_membership(std::move(change), now + timeout, std::move(callback));
  wake_();
}

void Replica::query_peer(PeerQuery query, Log::Timeout timeout, Log::ResponseCallback on_response) {
  peer_rpc_.call(std::move(query), clock_.now() + timeout, std::move(on_response));
  wake_();
}

void Replica::flush(Log::DoneCallback callback) {
  pipeline_.notify_when_flushed(std::move(callback));
  wake_();
}

void Replica::request_snapshot() {
  snapshot_requested_ = true;
  wake_();
}

void Replica::request_stop() {
  stopping_ = true;
  wake_();
}

// --- the event loop ---

SteadyTime Replica::poll() {
  CHECK(!is_stopped());
  latency_monitor_.on_event_loop_iteration();
  // Before the tick: after a pause of this thread, the waiting messages show that the others are there.
  process_events();
  if (lease_update_due_) update_read_lease();
  if (raft_) raft_->poll();
  const SteadyTime now = clock_.now();
  if (now >= reopen_at_ && !stopping_) reopen();
  if (now >= next_periodic_check_at_) run_periodic_checks();
  if (now >= next_tick_at_) tick(now);
  if (phase_ == Phase::open) {
    update_role();
    if (is_running()) handle_requests(now);
    // Apply last, so that the disk writes the next batch meanwhile, and peers already know the commit index.
    if (!failure_) apply_committed();
    if (failure_ || stopping_) {
      // Committed entries are applied in spite of other failures.
      const Result<> result = pipeline_.commit_transaction();
      start_close(failure_ ? *failure_ : result ? shutdown_error() : result.error());
    }
  }
  record_long_apply();
  publish_status();
  peer_rpc_.process_calls(status_.leader_id, clock_.now());
  // During a long poll, a peer that we stopped waiting for may have reported that it is back. Read its report first.
  lease_update_due_ = network_ != nullptr && clock_.now() - now >= kLongPollThreshold;
  if (network_ != nullptr && !lease_update_due_) update_read_lease();
  if (pipeline_.is_flushed()) {
    pipeline_.complete_flush_waiters({});
  } else if (phase_ != Phase::open) {
    pipeline_.complete_flush_waiters(fail(error_));
  }
  finish_close();
  return lease_update_due_
             ? now
             : std::min({next_tick_at_, next_periodic_check_at_, reopen_at_, pipeline_.transaction_commit_deadline()});
}

// Missed ticks are skipped: a stalled thread has read no messages either, so they would cause a false timeout.
void Replica::tick(SteadyTime now) {
  // A node that stays alone has no heartbeats: its ticks only check deadlines.
  const SteadyTime::duration interval =
      options_.cluster_secret.empty() ? options_.heartbeat_interval : RaftNode::tick_interval(options_);
  next_tick_at_ = (now - next_tick_at_ < interval ? next_tick_at_ : now) + interval;
  router_.expire_requests(now);
  pipeline_.expire_waiters(now);
  if (!is_running()) return;
  bootstrap_or_join();
  if (!raft_->is_log_empty()) discovery_.clear_bootstrap_wait_reason();
  record_voters(now);
  mark_busy_peers_alive(now);
  compare_latencies();
  raft_->tick();
  transfer_leadership_if_slow(now);
  discovery_.reconcile_members(*raft_);
  if (network_ == nullptr) return;
  discovery_.reject_replaced_members(*network_, *raft_);
  discovery_.reject_removed_members(*network_, *raft_);
  discovery_.detect_quorum_loss(*raft_);
  discovery_.update_connections(*network_, *raft_);
  update_site_peers();
  check_state_hashes(now);
  broadcast_voters(now);
}

void Replica::handle_requests(SteadyTime now) {
  if (snapshot_requested_ && raft_->try_start_snapshot()) snapshot_requested_ = false;
  if (rejecting_proposals_ || (role_ == Role::leader && !proposals_.empty() && !raft_->is_persisting()))
    check_disk_space();
  catch_up_.update(*raft_,
                   {.can_reach_voter = discovery_.can_reach_voter(raft_->members()),
                    .can_reach_quorum = discovery_.can_reach_quorum(raft_->members()),
                    .has_read_lease = read_lease_.is_up_to_date(clock_)},
                   now);
  // Publish first, because callers that get a response from router_ expect the current status.
  if (raft_->leader() != status_.leader_id || raft_->membership_log_index() != published_members_index_)
    publish_status();
  fail_fast_if_unavailable(now);
  // On a full disk, the queue holds only the commands that are still allowed.
  router_.process_requests(*raft_, !disk_full_ || full_disk_mode_, now);
  raft_->broadcast_commit_and_persist();
}

// A leader puts off applying until it has told the others what is committed. So all apply a long command at the same
// time, and know why the others are silent. What waits on a leader is limited by Options::max_pending_bytes.
Result<> Replica::apply(Index index, std::string_view command) {
  TRYV(pipeline_.enqueue_committed(index, command));
  return role_ != Role::leader && pipeline_.is_full() ? pipeline_.commit_transaction() : Result<>();
}

void Replica::apply_committed() {
  pipeline_.mark_enqueued_through(raft_->applied_index());
  Result<> result = pipeline_.apply_and_deliver();
  if (result && (pipeline_.transaction_commit_deadline() <= clock_.now() || pipeline_.is_flush_requested()))
    result = pipeline_.commit_transaction();
  if (!result) on_failure(std::move(result).error());
}

Result<std::unique_ptr<StateMachine::Snapshot>> Replica::begin_snapshot() {
  auto snapshot = pipeline_.begin_snapshot();
  if (!snapshot && pipeline_.has_failed()) on_failure(snapshot.error());
  return snapshot;
}

void Replica::update_role() {
  const Role role = raft_->role();
  if (role == role_) return;
  const Role before = std::exchange(role_, role);
  kLog.info("role changed", {{"role", to_string(role)}, {"term", raft_->term()}, {"leader", raft_->leader().text()}});
  if (role == Role::leader) {
    ++election_count_;
    transfer_attempts_ = {};
    callbacks_.on_leadership_changed(true, raft_->term());
  } else if (before == Role::leader) {
    router_.on_leadership_lost(errors::LeadershipLostBeforeCommit{}, raft_->commit_index());
    callbacks_.on_leadership_changed(false, raft_->term());
  }
}

void Replica::update_read_lease() {
  const SteadyTime now = clock_.now();
  ReadLease::ReplicaState state{.slow = latency_monitor_.is_slower_than_peers(),
                                .stalled = latency_monitor_.is_stalled(latency_monitor_.oldest_pending_work(now)),
                                .latencies = latency_monitor_.max_latencies()};
  if (phase_ == Phase::open) {
    state.delivered_index = pipeline_.applied_index();
    state.visible_index = last_progress_.visible_index = pipeline_.visible_index();
    state.is_leader = raft_->role() == Role::leader;
    if (!state.is_leader) state.leader = raft_->leader();
    state.is_voter = raft_->members().is_voter(disk_.member_id());
    state.term = raft_->term();
    if (raft_->has_committed_in_current_term()) state.commit_index = raft_->commit_index();
  } else if (sole_voter_) {  // nothing is committed while its log is closed
    state.delivered_index = pipeline_.delivered_index();
    state.visible_index = std::max(last_progress_.visible_index, pipeline_.delivered_index());
    state.commit_index = last_progress_.commit_index;
    state.is_leader = state.is_voter = true;
  } else {
    state.log_closed = true;
  }
  read_lease_.update(state, now);
}

// --- opening and closing ---

Result<> Replica::open() {
  run_periodic_checks();
  Result<> opened = open_raft();
  if (opened) opened = check_members();
  if (opened) {
    catch_up_.update(*raft_, {.has_read_lease = true}, clock_.now());  // Only a sole voter has caught up by now.
    publish_status();
  } else {
    stopping_ = true;  // the caller reports the error
    start_close(opened.error());
  }
  return opened;
}

void Replica::attach_network(Network& network) {
  network_ = &network;
  tick(clock_.now());
  publish_status();
}

Result<> Replica::open_raft() {
  CHECK(phase_ == Phase::closed && raft_ == nullptr);
  failure_.reset();
  pipeline_.reset();
  storage_ = disk_.open_log();
  RaftNode::Delegate& owner = *this;
  raft_ = std::make_unique<RaftNode>(clock_, *storage_, disk_.snapshot_store(), options_, latency_monitor_, owner,
                                     engine_options_);
  TRYV(raft_->open(pipeline_.applied_index()));
  if (raft_->is_log_empty() && options_.cluster_secret.empty() && !options_.join_existing &&
      !options_.restore_from_backup) {
    TRYV(raft_->bootstrap(evaluate_bootstrap(options_, disk_.member_id(), {}).members));
  }
  if (!raft_->is_log_empty())
    TRYV(pipeline_.check_state_matches_log(raft_->snapshot_index(), raft_->last_index(), raft_->is_sole_voter()));
  TRYV(pipeline_.commit_transaction());
  failure_count_ = 0;
  phase_ = Phase::open;
  error_ = {};
  proposals_.open();
  update_role();
  check_disk_space();
  return {};
}

// Checks the settings against the members in the log. The log takes precedence.
Result<> Replica::check_members() const {
  const MemberList& members = raft_->members();
  if (members.items.size() > 1 && options_.cluster_secret.empty()) {
    return fail(errors::RaftSecretNeededByMember{.members = format_members(members)});
  }
  for (const Peer& peer : options_.initial_peers) {
    if (members.empty() || members.find_by_node_id(peer.id) != nullptr) continue;
    kLog.warn(
        "raft.peers has a node that is not a member; the setting is only used to form a new cluster. To add the node: "
        "config-center cluster add",
        {{"node", peer.id.text()}, {"address", peer.address}, {"group", format_members(members)}});
  }
  return {};
}

void Replica::start_close(Error error) {
  phase_ = Phase::closing;
  ++failure_count_;
  // Any other code would claim that nothing was done, but that is unknown.
  error_ = to_unavailable_error(error);
  proposals_.close(error_);
  if (role_ == Role::leader) callbacks_.on_leadership_changed(false, raft_->term());
  role_ = Role::unavailable;
  last_progress_.commit_index = std::max(last_progress_.commit_index, raft_->commit_index());
  disk_full_ = rejecting_proposals_ = full_disk_mode_ = false;
  router_.reject_all(error_);
  const std::size_t lost = pipeline_.roll_back_and_reject_proposals(error_) + proposals_.reject_waiting(error_);
  if (!stopping_) kLog.error("the log failed; it will be reopened", {{"error", error}, {"lost", lost}});
  on_failure(std::move(error));
  raft_->close();
  publish_status();
}

void Replica::finish_close() {
  if (phase_ == Phase::closing) raft_->poll();
  if (std::exchange(raft_closed_, false)) {
    raft_.reset();
    storage_.reset();
    phase_ = Phase::closed;
    constexpr unsigned kMaxDoublings = 3;
    reopen_at_ = clock_.now() + options_.reopen_delay * (1u << std::min(failure_count_ - 1, kMaxDoublings));
  }
  if (!stopping_ || phase_ != Phase::closed) return;
  phase_ = Phase::stopped;
  router_.reject_all(shutdown_error());
  peer_rpc_.stop();
  propagation_tracker_->set_site_propagated_index(PropagationTracker::kAllPropagated);
}

void Replica::reopen() {
  reopen_at_ = SteadyTime::max();
  if (auto opened = open_raft(); opened) {
    kLog.info("reopened the log", {{"last", raft_->last_index()}});
  } else {
    start_close(opened.error());
  }
}

}  // namespace cc::consensus
