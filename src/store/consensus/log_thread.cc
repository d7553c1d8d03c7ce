#include "store/consensus/log_thread.h"

#include <pthread.h>
#include <signal.h>

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "store/consensus/errors.h"
#include "store/consensus/logger.h"
#include "store/consensus/membership/bootstrap.h"
#include "store/consensus/membership/errors.h"

namespace cc::consensus {
namespace {

Error shut_down() {
  return errors::RaftLogShuttingDown{};
}

std::vector<NodeId> nodes_of(const Members& members) {
  std::vector<NodeId> nodes;
  nodes.reserve(members.all.size());
  for (const Member& member : members.all)
    nodes.push_back(member.node);
  return nodes;
}

}  // namespace

// --- the thread ---

Result<> LogThread::start() {
  if (const int error = uv_loop_init(&loop_); error != 0) {
    return fail(errors::RaftLogStartFailed{.cause = uv_strerror(error)});
  }
  loop_.data = this;
  uv_async_init(&loop_, &woken, [](uv_async_t*) {});
  uv_timer_init(&loop_, &reopening_);
  uv_timer_init(&loop_, &watching_);
  uv_timer_init(&loop_, &committing_);
  uv_timer_init(&loop_, &ticking_);
  uv_prepare_init(&loop_, &before_waiting_);
  uv_check_init(&loop_, &after_waiting_);
  proposals.close(errors::RaftLogOpening{});
  auto opened = opened_.get_future();
  thread_ = std::thread([this] { run(); });
  return opened.get();
}

void LogThread::stop() {
  stopping = true;
  wake();
  thread_.join();
}

void LogThread::run() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);  // signals are for the main thread; libuv's workers inherit this
  pthread_setname_np(pthread_self(), "cc-log");

  uv_prepare_start(&before_waiting_,
                   [](uv_prepare_t* handle) { static_cast<LogThread*>(handle->loop->data)->before_waiting(); });
  uv_check_start(&after_waiting_, [](uv_check_t* handle) { static_cast<LogThread*>(handle->loop->data)->turn(); });
  const auto interval = static_cast<std::uint64_t>(
      std::clamp(options.reopen_delay, std::chrono::milliseconds(1), std::chrono::milliseconds(1000)).count());
  uv_timer_start(
      &watching_, [](uv_timer_t* timer) { static_cast<LogThread*>(timer->loop->data)->measure(); }, interval, interval);
  // A single node has no heartbeats: its ticks only check deadlines.
  const bool single = options.secret.empty();
  const auto often = static_cast<std::uint64_t>(
      std::max<std::int64_t>(1, (single ? options.heartbeat_interval : RaftNode::tick_interval(options)).count()));
  uv_timer_start(
      &ticking_, [](uv_timer_t* timer) { static_cast<LogThread*>(timer->loop->data)->tick(); }, often, often);

  measure();
  auto opened = open_raft();
  if (opened) opened = check_members();
  if (opened && !options.secret.empty()) {
    auto network = listen_on_tcp({.listen = options.listen.empty() ? options.address : options.listen,
                                  .secret = options.secret,
                                  .previous_secret = options.previous_secret,
                                  .tls_certificate_file = options.tls_certificate_file,
                                  .tls_key_file = options.tls_key_file,
                                  .tls_ca_file = options.tls_ca_file,
                                  .files = snapshots.folder(),
                                  .timeout = options.election_timeout,
                                  .clock = options.clock,
                                  .addresses_file = folder.path() / "addresses",
                                  .may_listen_everywhere = options.listen.empty()},
                                 discovery_.info(raft_.get()), *this);
    if (network) {
      network_ = *std::move(network);
      tick();
    } else {
      opened = std::unexpected(std::move(network).error());
    }
  }
  if (opened) {
    opened_once_ = true;
    publish();
    opened_.set_value({});
  } else {
    stopping = true;  // the caller of open() handles its error
    begin_close(opened.error());
  }
  uv_run(&loop_, UV_RUN_DEFAULT);
  uv_loop_close(&loop_);
  if (!opened) opened_.set_value(std::move(opened));
}

void LogThread::before_waiting() {
  if (raft_) raft_->check();
  turn();
}

// Runs before and after the loop waits for events.
void LogThread::turn() {
  take_events();
  if (phase_ == Phase::open) {
    check_role();
    if (!broken_ && !stopping) {
      if (snapshot_wanted && raft_->take_snapshot()) snapshot_wanted = false;
      if (refuses_ || (role_ == Role::leader && !proposals.empty() && !raft_->is_writing())) check_disk();
      // First: callers that leader_requests answers expect the current status.
      if (raft_->leader() != status.leader_id || raft_->members_index() != published_members_) publish();
      // While changes are refused, only essential ones wait.
      const Mono now = std::chrono::steady_clock::now();
      refuse_without_leader(now);
      leader_requests.run(*raft_, !disk_full_ || takes_essential_, now);
      raft_->flush();
    }
    // After that: the disk writes the next batch while this one is applied.
    if (!broken_) {
      pipeline.reached(raft_->applied());
      const bool commit_now = pipeline.commit_is_due() || pipeline.flush_is_requested();
      auto done = commit_now ? pipeline.commit() : pipeline.deliver();
      if (!done) failed(std::move(done).error());
    }
    if (broken_ || stopping) {
      // Committed entries are applied in spite of other failures.
      const Result<> done = pipeline.commit();
      begin_close(broken_ ? *broken_ : done ? shut_down() : done.error());
    }
    publish();
  }
  peer_calls.run(status.leader_id, std::chrono::steady_clock::now());
  if (network_) settle();
  if (pipeline.flushed()) {
    uv_timer_stop(&committing_);
    pipeline.notify_flushed({});
  } else if (phase_ != Phase::open) {
    pipeline.notify_flushed(fail(error_));
  } else if (uv_is_active(reinterpret_cast<uv_handle_t*>(&committing_)) == 0) {
    const auto often = static_cast<std::uint64_t>(Pipeline::kQuiet.count());
    uv_timer_start(
        &committing_, [](uv_timer_t*) {}, often, often);  // wakes the loop, which then checks whether a commit is due
  }
  if (phase_ == Phase::closing && closed_) {
    raft_.reset();
    files_.reset();
    phase_ = Phase::closed;
    if (!stopping) {
      phase_ = Phase::waiting;
      uv_timer_start(
          &reopening_, [](uv_timer_t* timer) { static_cast<LogThread*>(timer->loop->data)->reopen(); },
          static_cast<std::uint64_t>(reopen_delay().count()), 0);
    }
  }
  if (stopping && (phase_ == Phase::closed || phase_ == Phase::waiting)) {
    phase_ = Phase::closed;
    leader_requests.reject_all(shut_down());
    peer_calls.stop();
    settled->set(SettledIndex::kAll);
    network_.reset();  // first, because the network wakes this loop
    for (auto* handle : {reinterpret_cast<uv_handle_t*>(&woken), reinterpret_cast<uv_handle_t*>(&reopening_),
                         reinterpret_cast<uv_handle_t*>(&watching_), reinterpret_cast<uv_handle_t*>(&committing_),
                         reinterpret_cast<uv_handle_t*>(&ticking_), reinterpret_cast<uv_handle_t*>(&before_waiting_),
                         reinterpret_cast<uv_handle_t*>(&after_waiting_)}) {
      if (uv_is_closing(handle) == 0) uv_close(handle, nullptr);
    }
  }
}

void LogThread::tick() {
  const Mono now = std::chrono::steady_clock::now();
  leader_requests.expire(now);
  pipeline.expire(now);
  if (phase_ != Phase::open || broken_ || stopping) return;
  form_or_join();
  if (!raft_->empty()) discovery_.clear_waits_for();
  raft_->tick();
  discovery_.correct_members(*raft_);
  if (!network_) return;
  discovery_.refuse_replaced(*network_, *raft_);
  discovery_.refuse_removed(*network_, *raft_);
  discovery_.check_majority(*raft_);
  discovery_.connect(*network_, *raft_);
  find_site();
  compare_states(now);
  report_voters(now);
}

void LogThread::refuse_without_leader(Mono now) {
  if (raft_->empty()) return;  // the group is being formed
  const bool has_no_leader = raft_->stale();
  leaderless_.check(raft_->last_contact(), !has_no_leader || discovery_.reaches_majority(raft_->members()), now);
  if (has_no_leader && leaderless_.is_hopeless()) leader_requests.give_up(discovery_.majority_lost());
}

// What a node says of itself is newer than the log. Observers that name no site may be far away, so they form a site of
// their own. Thus no observer can make voters wait for it, unless these name a site.
void LogThread::find_site() {
  const bool observes = raft_->observes();
  std::vector<Settling::Other> others;
  bool has_voters = false;
  for (const Member& member : raft_->members().all) {
    const bool self = member.node == options.node_id;
    const NodeInfo* const info = discovery_.info_of(member.node);
    const bool same_name = (info != nullptr ? info->site : member.site) == options.site;
    const bool same_kind = (member.membership == Membership::observer) == observes;
    const bool same_site = self || (same_name && (same_kind || !options.site.empty()));
    has_voters = has_voters || (same_site && member.membership == Membership::voter);
    if (!self && (info == nullptr || info->reports_progress))
      others.push_back({.node = member.node, .same_site = same_site});
  }
  settling_.set_members(others, Settling::lease_for(options, has_voters));
}

void LogThread::settle() {
  Settling::Situation situation;
  if (phase_ == Phase::open) {
    const bool leads = role_ == Role::leader;
    situation = {.delivered = pipeline.applied(),
                 .visible = pipeline.visible(),
                 .leader = leads ? NodeId() : raft_->leader(),
                 .leads = leads,
                 .contact = raft_->last_contact()};
  } else if (only_voter_) {
    situation = {.delivered = pipeline.delivered(), .leads = true, .contact = Mono::max()};
  }
  settling_.run(situation, std::chrono::steady_clock::now());
}

// --- opening and closing ---

Result<> LogThread::open_raft() {
  closed_ = false;
  broken_.reset();
  pipeline.begin();
  files_ = std::make_unique<LogFiles>(loop_, folder);
  raft_ = std::make_unique<RaftNode>(clock_, *files_, snapshots, options, *this);
  TRYV(raft_->open(pipeline.applied()));
  if (raft_->empty() && options.secret.empty() && !options.join && !options.restore) {
    TRYV(raft_->form(check_bootstrap(options, folder.member(), {}).members));
  }
  if (!raft_->empty()) TRYV(pipeline.belongs_to_log(raft_->snapshot(), raft_->last(), raft_->only_voter()));
  TRYV(pipeline.commit());
  failures_ = 0;
  phase_ = Phase::open;
  error_ = {};
  proposals.open();
  check_role();
  check_disk();
  return {};
}

// Checks the settings against the members in the log. The log takes precedence.
Result<> LogThread::check_members() const {
  const Members& members = raft_->members();
  if (members.all.size() > 1 && options.secret.empty()) {
    return fail(errors::RaftSecretNeededByMember{.members = names_of(members)});
  }
  for (const Peer& peer : options.peers) {
    if (members.empty() || members.find_node(peer.id) != nullptr) continue;
    log.warn(
        "raft.peers has a node that is not a member; the setting is only used to form a new cluster. To add the node: "
        "config-center cluster add",
        {{"node", peer.id.text()}, {"address", peer.address}, {"group", names_of(members)}});
  }
  return {};
}

void LogThread::begin_close(Error why) {
  phase_ = Phase::closing;
  ++failures_;
  uv_timer_stop(&reopening_);
  // Any other code would claim that nothing was done, but that is unknown.
  const Error unknown = unavailable_because(why);
  proposals.close(unknown);
  if (role_ == Role::leader) observer.leads(false, raft_->term());
  role_ = Role::unavailable;
  disk_full_ = refuses_ = takes_essential_ = false;
  error_ = unknown;
  leader_requests.reject_all(unknown);
  const std::size_t lost = pipeline.roll_back(unknown) + proposals.reject_waiting(unknown);
  if (opened_once_ && !stopping) {
    log.error("the log failed; it will be reopened",
              {{"error", why}, {"after_ms", reopen_delay().count()}, {"lost", lost}});
  }
  closed_ = false;
  raft_->close();
  publish();
}

void LogThread::reopen() {
  if (stopping) return;
  if (auto opened = open_raft(); opened) {
    log.info("reopened the log", {{"last", raft_->last()}});
  } else {
    begin_close(opened.error());
  }
  publish();
}

Result<std::unique_ptr<StateMachine::Snapshot>> LogThread::begin_snapshot() {
  auto snapshot = pipeline.begin_snapshot();
  if (!snapshot && pipeline.failed()) failed(snapshot.error());
  return snapshot;
}

// --- the other nodes ---

void LogThread::post(std::move_only_function<void()> event) {
  bool first = false;
  {
    const std::lock_guard lock(events_mutex_);
    first = events_.empty();
    events_.push_back(std::move(event));
  }
  if (first) wake();
}

void LogThread::take_events() {
  std::vector<std::move_only_function<void()>> events;
  {
    const std::lock_guard lock(events_mutex_);
    events.swap(events_);
  }
  for (auto& event : events)
    event();
}

void LogThread::handle_message(NodeId from, std::string bytes) {
  if (phase_ != Phase::open || broken_ || stopping) return;
  auto received = decode(std::move(bytes));
  if (!received) {
    log.warn("dropped an unknown message", {{"node", from.text()}, {"reason", received.error()}});
    return;
  }
  if (!admit(from, *received)) return;
  const Mono now = std::chrono::steady_clock::now();
  peer_calls.heard(from, now);
  if (const auto* message = std::get_if<RaftMessage>(&received->what)) {
    const MemberId member = member_of(from);
    if (member == 0) return;  // the node is being rejected
    discovery_.heard(from);
    if (message->snapshot) {
      raft_->receive_snapshot(member, std::string(message->bytes));
    } else {
      raft_->receive(member, message->bytes);
    }
  } else if (auto* request = std::get_if<Request>(&received->what)) {
    std::optional<std::string> corrected;
    if (request->kind == Request::Kind::propose && options.clock != nullptr)
      corrected = machine.with_leader_time(request->command, options.clock->wall());
    if (corrected) request->command = *corrected;
    leader_requests.handle_request(*raft_, from, *request, now);
  } else if (auto* call = std::get_if<CallRequest>(&received->what)) {
    if (raft_->members().find(member_of(from)) != nullptr) peer_calls.handle_request(from, std::move(*call), now);
  } else if (auto* response = std::get_if<CallResponse>(&received->what)) {
    peer_calls.handle_response(from, std::move(*response));
  } else if (auto* progress = std::get_if<ProgressReport>(&received->what)) {
    if (!raft_->members().votes(member_of(from))) progress->sent_after = {};  // it cannot be the leader
    settling_.received(from, *progress, now);
  } else if (const auto* report = std::get_if<HashReport>(&received->what)) {
    if (const MemberId member = member_of(from); raft_->members().find(member) != nullptr)
      pipeline.comparison().received(member, *report);
  } else {
    leader_requests.handle_reply(std::move(std::get<Reply>(received->what)), now);
  }
}

void LogThread::handle_hello(const NodeInfo& info) {
  trust_.certificate_seen(info.node, info.observer_only);  // first: a node can provoke the refusal of its hello
  if (claims_id_of_another(info)) {
    if (network_) network_->refuse(info.node, errors::MemberIdOfAnotherNode{.node = info.node.text()});
    return;
  }
  if (auto fine = discovery_.hello_received(info); !fine) {
    if (network_) network_->refuse(info.node, std::move(fine).error());
    return;
  }
  leader_requests.ask_again(info.node);  // requests or replies may have been lost with the old connection
  if (phase_ != Phase::open || broken_) return;
  raft_->hello_received(info.member);
  form_or_join();
}

void LogThread::form_or_join() {
  if (!raft_->empty()) return;
  if (auto outcome = discovery_.form_or_join(*raft_); !outcome) failed(std::move(outcome).error());
  if (discovery_.may_restore() && !std::exchange(restoring_, true)) observer.may_restore();
}

void LogThread::refused_by(const Peer& by, const Error& why) {
  if (!is_trusted(by.id)) {  // it must not make this node stop
    log.error("this node and another one refuse each other",
              {{"node", by.id.text()}, {"address", by.address}, {"reason", why}});
    return;
  }
  const RaftNode* const raft = phase_ == Phase::open && !broken_ ? raft_.get() : nullptr;
  if (discovery_.refused(by, why, raft)) observer.refused(why);
}

void LogThread::fetch(const Peer& from, const SnapshotReference& reference, const Path& into) {
  if (!network_) return;
  Peer leader = from;
  // The leader may have joined after the snapshot, whose members are all that a new node knows.
  if (const NodeInfo* const info = discovery_.info_of(leader.id); info != nullptr && leader.address.empty())
    leader.address = info->address;
  network_->fetch(leader, snapshots.file(reference).filename().string(), into, [this, into](Result<> how) {
    post([this, into, how = std::move(how)]() mutable {
      if (raft_) raft_->fetched(into, std::move(how));
    });
  });
}

// --- status ---

void LogThread::check_role() {
  const Role role = raft_->role();
  if (role == role_) return;
  const Role before = std::exchange(role_, role);
  Status now;
  raft_->fill(now);
  log.info("role changed", {{"role", to_string(role)}, {"term", now.term}, {"leader", now.leader_id.text()}});
  if (role == Role::leader) {
    ++elections_;
    observer.leads(true, now.term);
  } else if (before == Role::leader) {
    leader_requests.stopped_leading(errors::LeadershipLostBeforeCommit{}, raft_->commit());
    observer.leads(false, now.term);
  }
}

// A leader without disk space transfers leadership to the other nodes, one after the other: one of them may have space.
// If none has, the leader refuses changes.
void LogThread::check_disk() {
  if (phase_ != Phase::open || broken_) return;
  auto room = free_space(folder.path());
  // With less than this, a write could fail and close the log.
  constexpr std::uint64_t kRoomForEssential = 16u << 20;
  const std::uint64_t least = std::min(kRoomForEssential, options.min_free_disk / 4);
  if (room && *room < least && options.make_room) {
    options.make_room();
    room = free_space(folder.path());
  }
  const bool full = room && *room < options.min_free_disk;
  if (full != disk_full_) {
    disk_full_ = full;
    if (full) {
      error_ = errors::DiskNearlyFull{
          .free = format_size(*room), .folder = folder.path().string(), .least = format_size(options.min_free_disk)};
      log.error("the disk is nearly full; changes are refused", {{"folder", folder.path().string()}, {"free", *room}});
    } else {
      error_ = {};
      log.info("the disk has enough space again; changes are accepted");
    }
  }
  const bool leads = raft_->role() == Role::leader;
  if (full && leads && !raft_->transferring()) transfer_for_disk_space();
  const bool refuse = full && leads && !raft_->transferring();
  const bool takes_essential = refuse && *room >= least;
  const bool as_before = refuse == refuses_ && takes_essential == takes_essential_;
  refuses_ = refuse;
  takes_essential_ = takes_essential;
  if (as_before) return;
  if (!refuse) return proposals.open();
  if (takes_essential) return proposals.close_except_essential(error_);
  proposals.close(error_);
  proposals.reject_waiting(error_);
}

void LogThread::transfer_for_disk_space() {
  constexpr std::chrono::minutes kAskAgain{1};
  const Mono now = std::chrono::steady_clock::now();
  if (now - last_transfer_ >= kAskAgain) transfer_tried_.clear();
  for (const NodeId& candidate : raft_->transfer_candidates()) {
    if (!transfer_tried_.insert(candidate).second) continue;
    last_transfer_ = now;
    log.info("transferring leadership to a node that may have disk space", {{"to", candidate.text()}});
    if (auto begun = raft_->transfer(candidate); !begun) {
      log.warn("cannot transfer leadership to a node that may have disk space", {{"reason", begun.error()}});
    }
    return;
  }
}

void LogThread::measure() {
  log_bytes_ = folder.log_bytes();
  snapshot_bytes_ = snapshots.bytes_on_disk();
  check_disk();
  compare_clocks();
}

void LogThread::compare_clocks() {
  if (options.clock == nullptr) return;
  std::vector<ClockDifference> clocks = options.clock->differences();
  const auto own = std::ranges::find(clocks, options.node_id, &ClockDifference::node);
  const bool differs = own != clocks.end();
  if (differs && !clock_differs_) {
    log.warn("the clock of this node differs from those of the other nodes: synchronise it",
             {{"ahead_ms", own->ahead.count()}});
  } else if (!differs && clock_differs_) {
    log.info("the clock of this node agrees with those of the other nodes again");
  }
  clock_differs_ = differs;
  const std::lock_guard lock(status_mutex);
  status.clocks = std::move(clocks);
}

void LogThread::compare_states(Mono now) {
  StateComparison::Verdict verdict = pipeline.comparison().compare(raft_->members(), folder.member());
  if (verdict.outvoted_at != 0) observer.outvoted(verdict.outvoted_at);
  // An unchanged report is repeated, because messages may be lost.
  if (verdict.report != reported_ || now - reported_at_ >= options.election_timeout) {
    reported_ = verdict.report;
    reported_at_ = now;
    for (const Member& member : raft_->members().all) {
      if (member.node != options.node_id) network_->send(member.node, encode(reported_));
    }
  }
  if (verdict.differing == status.other_states) return;
  for (const NodeId& node : verdict.differing) {
    if (std::ranges::find(status.other_states, node) == status.other_states.end())
      log.error("another node has other results for the same log entries", {{"node", node.text()}});
  }
  const std::lock_guard lock(status_mutex);
  status.other_states = std::move(verdict.differing);
}

void LogThread::publish() {
  const Mono now = std::chrono::steady_clock::now();
  if (phase_ == Phase::open) {
    catch_up_.check(*raft_,
                    {.to_voter = discovery_.reaches_voter(raft_->members()),
                     .to_majority = discovery_.reaches_majority(raft_->members())},
                    now);
    if (options.clock != nullptr && raft_->members_index() != published_members_)
      options.clock->set_members(options.node_id, nodes_of(raft_->members()), voters_of(raft_->members(), 0).nodes);
  } else {
    catch_up_.closed(now);
  }
  const std::lock_guard lock(status_mutex);
  status.node_id = options.node_id;
  if (phase_ == Phase::open) {
    raft_->fill(status);
    published_members_ = raft_->members_index();
    only_voter_ = raft_->only_voter();
    status.versions = machine.versions();
    status.version_known_by_all = discovery_.version_known_by_all(raft_->members(), status.versions.known);
    status.other_settings = discovery_.other_settings(raft_->members());
    status.applicants = discovery_.applicants(raft_->members());
  } else {
    status.role = Role::unavailable;
    status.leader_id = 0;
    status.leader_address.clear();
    status.stale = !only_voter_;
  }
  if (status.waits_for != discovery_.waits_for()) status.waits_for = discovery_.waits_for();
  status.removed = discovery_.removed() && status.stale;  // the node may have been added again
  status.stale = status.stale || (phase_ == Phase::open && !catch_up_.done());
  status.catching_up = catch_up_.keeps_clients_away(now) || settling_.is_left_behind();
  stale.store(status.stale, std::memory_order_relaxed);
  alone.store(only_voter_ && status.servers.size() == 1, std::memory_order_relaxed);
  status.log_bytes = log_bytes_;
  status.snapshot_bytes = snapshot_bytes_;
  status.elections = elections_;
  status.snapshots_taken = snapshots_taken_;
  status.majority_lost = discovery_.majority_lost();
  std::string_view error = error_.message.empty() && phase_ == Phase::open ? raft_->error() : error_.message;
  if (status.majority_lost) error = status.majority_lost->message;
  if (status.error != error) status.error = error;
}

}  // namespace cc::consensus
