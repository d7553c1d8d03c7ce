#include "store/consensus/raft_node.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"
#include "base/clock.h"
#include "store/consensus/errors.h"
#include "store/consensus/logger.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {
namespace {

constexpr std::size_t kMaxEntriesPerWrite = 8192;  // maximum number of entries in one write
// While the disk hangs, each message leaves a response that waits for it. Further messages are dropped.
constexpr std::size_t kMaxUnpersistedReadies = 65536;
constexpr int kHeartbeatTicks = 4;
constexpr int kSlowNodeCampaignTimeouts = 5;  // until it campaigns: time for two elections of the others
constexpr std::uint64_t kCandidate = 1;     // cc_status::role: asks for votes, after a majority has given its pre-vote
constexpr int kSnapshotRetryTimeouts = 20;  // election timeouts until a snapshot is offered again

}  // namespace

RaftNode::RaftNode(const Clock& clock, LogStorage& storage, SnapshotStore& snapshots, const Options& options,
                   LatencyMonitor& latency_monitor, Delegate& delegate, const RaftEngineOptions& engine_options)
    : clock_(clock),
      storage_(storage),
      snapshots_(snapshots),
      options_(options),
      latency_monitor_(latency_monitor),
      delegate_(delegate),
      engine_options_(engine_options),
      self_(storage.member_id()),
      snapshotter_(clock, storage, snapshots, options, *this),
      snapshot_receiver_(storage, snapshots) {
  storage_.set_delegate(*this);
}

// --- opening and closing ---

Result<> RaftNode::open(Index applied_index) {
  TRY(const bool exists, storage_.recover_if_exists());
  TRYV(snapshots_.initialize());
  if (!exists && applied_index > 0) {
    return fail(errors::StateWithoutLog{.directory = storage_.path().string()});
  }
  return load(applied_index);
}

Result<> RaftNode::bootstrap(const MemberList& members) {
  CHECK(is_log_empty(), last_index());
  TRYV(storage_.bootstrap(members));
  return load(0);
}

Result<> RaftNode::load(Index applied_index) {
  TRY(auto loaded, storage_.load());
  SnapshotReference reference;
  // The snapshot may have the same fault as the state. As one without a file, it is neither restored nor offered to
  // others.
  if (options_.fetch_state_from_peers && applied_index == 0)
    loaded.encoded_snapshot_reference =
        SnapshotReference{.last_applied = {.index = 1}, .uses_live_state_file = true}.encode();
  if (!loaded.encoded_snapshot_reference.empty()) {
    TRY(reference, SnapshotReference::decode(loaded.encoded_snapshot_reference));
    missing_state_ = reference.uses_live_state_file && applied_index < reference.last_applied.index;
    if (!reference.is_empty()) {
      if (!missing_state_) TRYV(delegate_.restore(reference, false));
      snapshots_.on_loaded(reference);
    }
  }
  last_stored_index_ = loaded.state.first_index + loaded.state.entries.size() - 1;
  TRY(const Index stored_commit, storage_.read_commit_index());
  TRY(InitialRaftState start, compute_initial_state(loaded.state, self_, std::max(applied_index, stored_commit)));
  SnapshotMetadata metadata = loaded.state.snapshot;
  applied_ = {.index = metadata.index, .term = metadata.term};
  while (applied_.index < start.commit_index) {
    const Entry& entry = loaded.state.entries[applied_.index + 1 - loaded.state.first_index];
    if (entry.kind == EntryKind::command && parse_frame_type(entry.bytes) == FrameType::command) {
      TRY(const std::string_view command, parse_frame_payload(entry.bytes));
      if (!missing_state_) TRYV(delegate_.apply(applied_.index + 1, command));
    }
    this->mark_applied(applied_.index + 1, entry.term, entry.bytes.size());
  }
  members_ = std::move(start.members);
  membership_log_index_ = start.membership_log_index;
  if (missing_state_) {
    if (is_sole_voter()) {
      return fail(errors::StateBehindLogStart{
          .directory = storage_.path().string(), .first = reference.last_applied.index, .applied = applied_index});
    }
    kLog.error("the state is missing, or older than the beginning of the log; requesting it from another node",
               {{"applied", applied_index}, {"needed", reference.last_applied.index}});
  }
  // A single node sends its log to no other node, so committed entries stay on disk only. A node that joins gets a
  // snapshot.
  if (members_.items.size() == 1)
    std::erase_if(start.entries, [&](const cc_entry& entry) { return entry.index <= start.commit_index; });
  for (const cc_entry& entry : start.entries) {
    if (entry.kind == CC_MEMBERS && entry.index > start.commit_index) unapplied_changes_.insert(entry.index);
  }

  const std::int64_t election_ticks = options_.election_timeout / tick_interval(options_);
  const cc_raft_options raft_options{
      .id = self_,
      .election_ticks = static_cast<std::uint64_t>(std::max<std::int64_t>(election_ticks, kHeartbeatTicks + 1)),
      .heartbeat_ticks = kHeartbeatTicks,
      .max_message_bytes = engine_options_.max_message_bytes,
      .max_inflight_messages = engine_options_.max_inflight_messages,
      .max_uncommitted_bytes =
          engine_options_.max_message_bytes + 2 * options_.max_pending_bytes,  // ProposalQueue's limit is lower.
      .seed = engine_options_.seed};
  const std::string members = encode_conf_state(members_);
  const cc_snapshot from{.index = start.commit_index, .term = start.term, .members = to_ffi_bytes(members), .data = {}};
  raft_.reset(cc_raft_new(&raft_options, loaded.state.term, loaded.state.voted_for, start.commit_index, &from,
                          start.entries.data(), start.entries.size()));
  if (raft_ == nullptr) {
    return fail(errors::RaftLogMissingEntries{.directory = storage_.path().string()});
  }
  // For nodes that lack the beginning of the log: until the first snapshot, this is the list of the initial members.
  if (metadata.index == 0 && loaded.state.first_index == 1 && !loaded.state.entries.empty()) {
    TRY(auto initial_members, decode_membership_entry(loaded.state.entries.front()));
    if (initial_members)
      metadata = {.index = 1, .term = 1, .members = *std::move(initial_members), .membership_log_index = 1};
  }
  snapshotter_.on_loaded(metadata, reference);
  if (metadata.index > 0) compact(reference, 0);
  cc_raft_status(raft_.get(), &status_);
  last_term_ = loaded.state.entries.empty() ? metadata.term : loaded.state.entries.back().term;
  if (is_sole_voter()) fail_on_error(cc_raft_campaign(raft_.get()));
  process_ready();
  if (failure_) return fail(*failure_);
  return {};
}

void RaftNode::close() {
  closing_ = true;
  snapshotter_.close();
  snapshot_receiver_.close();
  storage_.close();
}

void RaftNode::on_storage_closed() {
  unpersisted_readies_.clear();
  latency_monitor_.clear_pending_writes();
  delegate_.on_closed();
}

void RaftNode::fail_on_error(Result<> outcome) {
  if (outcome || failure_) return;
  failure_ = std::move(outcome).error();
  delegate_.on_failure(*failure_);
}

void RaftNode::fail_on_error(bool succeeded) {
  if (!succeeded) fail_on_error(fail(Code::internal, fmt::format("raft-rs failed: {}", cc_raft_error(raft_.get()))));
}

// --- events ---

std::chrono::milliseconds RaftNode::tick_interval(const Options& options) {
  return std::max(std::chrono::milliseconds(1), options.heartbeat_interval / kHeartbeatTicks);
}

void RaftNode::tick() {
  if (!is_running()) return;
  // Skipping ticks is not enough: raft-rs would keep denying votes, as if it had just heard from the leader.
  fail_on_error(should_defer_campaign() ? cc_raft_forget_leader(raft_.get(), status_.leader)
                                        : cc_raft_tick(raft_.get()));
  process_ready();
  campaign_early();
  probe_disk();
  if (missing_state_) request_missing_state();
  if (role() != Role::leader) return;
  reconcile_voters();
  // Offers a snapshot again to members that did not get it.
  const auto retry_timeout = kSnapshotRetryTimeouts * options_.election_timeout;
  for (auto it = snapshot_offered_at_.begin(); it != snapshot_offered_at_.end();) {
    cc_progress member{};
    const bool is_pending = cc_raft_progress(raft_.get(), it->first, &member) && member.snapshot;
    const bool late = clock_.now() - it->second >= retry_timeout;
    if (is_pending && late) fail_on_error(cc_raft_report_snapshot(raft_.get(), it->first, false));
    it = !is_pending || late ? snapshot_offered_at_.erase(it) : std::next(it);
  }
  process_ready();
}

// A slow voter only waits longer than the others. It must campaign in the end: it may be the only one with all entries.
bool RaftNode::should_defer_campaign() const {
  if (!latency_monitor_.is_slower_than_peers() || role() == Role::leader || !members_.is_voter(self_)) return false;
  const SteadyTime::duration silence = clock_.now() - last_leader_contact_;
  return silence >= options_.election_timeout - 3 * tick_interval(options_) &&
         silence < kSlowNodeCampaignTimeouts * options_.election_timeout;
}

void RaftNode::mark_alive(MemberId member) {
  if (!is_running() || member == 0) return;
  if (role() == Role::leader) last_contacts_[member] = clock_.now();
  if (status_.leader == member) last_leader_contact_ = clock_.now();
  fail_on_error(cc_raft_report_alive(raft_.get(), member));
}

void RaftNode::step(MemberId from, std::string_view message) {
  if (!is_running() || unpersisted_readies_.size() >= kMaxUnpersistedReadies) return;
  const bool was_empty = is_log_empty();
  last_contacts_[from] = clock_.now();
  fail_on_error(cc_raft_step(raft_.get(), from, to_ffi_bytes(message)));
  process_ready();
  // Only messages that restart the election timeout show that the sender still leads: not one of an earlier term, or
  // its request for a pre-vote. should_defer_campaign() relies on both times beginning together.
  if (status_.leader == from && status_.election_elapsed == 0) last_leader_contact_ = last_contacts_[from];
  if (was_empty && !is_log_empty())
    kLog.info("this node joins the cluster", {{"by", delegate_.find_node_id(from).text()}, {"term", term()}});
}

bool RaftNode::is_allowed_from_observer(std::string_view message) const {
  return is_running() && cc_raft_allows_from_observer(raft_.get(), to_ffi_bytes(message));
}

void RaftNode::on_peer_connected(MemberId member) {
  if (!is_running()) return;
  fail_on_error(cc_raft_report_unreachable(raft_.get(), member));
  process_ready();
}

void RaftNode::on_peer_exited(MemberId member) {
  if (!is_running() || member == 0 || status_.leader != member || role() == Role::leader) return;
  kLog.info("the leader closed its connections; a new leader will be elected",
            {{"leader", find_node_id(member).text()}, {"term", term()}});
  if (!latency_monitor_.is_slower_than_peers())
    early_election_.emplace(members_, self_, member, options_, clock_.now());
  fail_on_error(cc_raft_forget_leader(raft_.get(), member));
  process_ready();
  campaign_early();
}

void RaftNode::campaign_early() {
  if (!early_election_ || !is_running()) return;
  if (status_.leader != 0 || early_election_->is_expired(clock_.now())) return early_election_.reset();
  if (!early_election_->should_campaign(clock_.now(), status_.role == kCandidate)) return;
  fail_on_error(cc_raft_campaign(raft_.get()));
  process_ready();
}

void RaftNode::poll() {
  storage_.poll();
  if (is_running()) step_fetched_snapshot();
}

void RaftNode::broadcast_commit_and_persist() {
  if (!is_running()) return;
  if (role() == Role::leader) {
    fail_on_error(cc_raft_announce_commit(raft_.get()));
    process_ready();
  }
  persist_ready();
  evict_entries_if_single_node();
  take_snapshot_if_due(false);
}

// Handles the work that raft-rs returns, until there is none left.
void RaftNode::process_ready() {
  while (!failure_ && !closing_) {
    ReadyPtr ready(cc_raft_take_ready(raft_.get()));
    if (!ready) break;
    handle_ready(std::move(ready));
  }
  if (*cc_raft_error(raft_.get()) != '\0') fail_on_error(false);
  const cc_status before = status_;
  cc_raft_status(raft_.get(), &status_);
  if (!failure_) {
    CHECK(status_.term >= before.term && status_.commit >= before.commit, before.term, term(), before.commit,
          commit_index());
    CHECK(applied_.index <= status_.commit && status_.commit <= status_.last, applied_.index, commit_index(),
          last_index());
  }
  latency_monitor_.on_log_advanced(status_.last, status_.commit);
  snapshotter_.set_peer_needs_snapshot(status_.needs_snapshot, status_.last);
  if (role() != Role::leader) pending_change_index_ = 0;
}

void RaftNode::handle_ready(ReadyPtr ready) {
  // Before any message: a node that forgot its vote in a crash could give a second one in the same term.
  if (ready->vote_changed) fail_on_error(storage_.save_vote(ready->term, ready->vote));
  if (failure_) return;
  // Only a leader has these. Its followers may write an entry before it does, because it counts itself only when the
  // entry is on its own disk (section 10.2.1 of Ongaro's thesis).
  for (const cc_message& message : std::span(ready->messages, ready->message_count))
    send(message);
  for (const cc_entry& entry : std::span(ready->committed, ready->committed_count))
    apply(entry);
  read_states_.insert(read_states_.end(), ready->reads, ready->reads + ready->read_count);
  if (ready->entry_count > 0) last_term_ = ready->entries[ready->entry_count - 1].term;
  if (ready->snapshot.index > 0) last_term_ = ready->snapshot.term;
  // Even a Ready without entries waits for earlier writes, because its responses may acknowledge them.
  unpersisted_readies_.push_back(std::move(ready));
  if (persisting_count_ == 0 && unpersisted_readies_.size() == 1 && unpersisted_readies_.front()->entry_count == 0 &&
      unpersisted_readies_.front()->snapshot.index == 0)
    advance_persisted(1);
}

void RaftNode::send(const cc_message& message) {
  if (message.kind == CC_MESSAGE_SNAPSHOT) snapshot_offered_at_[message.to] = clock_.now();
  delegate_.send(message.to, message);
}

// --- the disk ---
// One write at a time, with everything that has accumulated.
void RaftNode::persist_ready() {
  if (failure_ || closing_ || persisting_count_ > 0 || unpersisted_readies_.empty() || storage_.is_appending()) return;
  if (const cc_snapshot& snapshot = unpersisted_readies_.front()->snapshot; snapshot.index > 0)
    return install_fetched_snapshot(snapshot);
  std::vector<Entry> entries;
  std::size_t ready_count = 0;
  for (const ReadyPtr& ready : unpersisted_readies_) {
    if (ready->snapshot.index > 0 || entries.size() >= kMaxEntriesPerWrite) break;
    if (ready->entry_count > 0) {
      const Index first = ready->entries[0].index;
      CHECK(first <= last_stored_index_ + 1, first, last_stored_index_);
      if (first <= last_stored_index_) {
        // Truncating the log and writing a snapshot must not overlap.
        if (!entries.empty() || storage_.is_saving_snapshot()) break;
        CHECK(first > applied_.index, first, applied_.index);  // a committed entry is never replaced
        unapplied_changes_.erase(unapplied_changes_.lower_bound(first), unapplied_changes_.end());
        storage_.truncate(first);
      }
      for (const cc_entry& entry : std::span(ready->entries, ready->entry_count)) {
        entries.push_back(to_disk_entry(entry));
        if (entry.kind == CC_MEMBERS) unapplied_changes_.insert(entry.index);
      }
      last_stored_index_ = first + ready->entry_count - 1;
    }
    ++ready_count;
  }
  if (ready_count == 0) return;
  if (entries.empty()) {
    advance_persisted(ready_count);
    process_ready();
    return persist_ready();
  }
  persisting_count_ = ready_count;
  append_to_disk(std::move(entries));
}

void RaftNode::append_to_disk(std::vector<Entry> entries) {
  std::size_t bytes = 0;
  for (const Entry& entry : entries)
    bytes += entry.bytes.size();
  latency_monitor_.on_write_started(LatencyMonitor::WriteKind::append, bytes, last_stored_index_);
  storage_.append(std::move(entries));
}

// Errors are ignored here and left to the next append, which can report them.
void RaftNode::probe_disk() {
  if (!is_running() || members_.items.size() < 2 || !latency_monitor_.should_probe_disk()) return;
  latency_monitor_.on_write_started(LatencyMonitor::WriteKind::probe, 0);
  storage_.run_in_background([this] { static_cast<void>(storage_.probe_disk()); },
                             [this] { latency_monitor_.on_write_finished(LatencyMonitor::WriteKind::probe); });
}

void RaftNode::on_appended(Result<> result, std::chrono::nanoseconds elapsed) {
  latency_monitor_.on_write_finished(LatencyMonitor::WriteKind::append);
  if (closing_) return;
  if (!result) return fail_on_error(std::move(result));
  if (error_after_write_) return fail_on_error(std::unexpected(*std::exchange(error_after_write_, std::nullopt)));
  delegate_.on_entries_written(elapsed);
  advance_persisted(std::exchange(persisting_count_, 0));
  process_ready();
}

// Acknowledgments are sent only now that the entries are durable, because the leader counts them toward a commit.
void RaftNode::advance_persisted(std::size_t ready_count) {
  CHECK(ready_count <= unpersisted_readies_.size(), ready_count, unpersisted_readies_.size());
  for (; ready_count > 0 && !failure_ && !closing_; --ready_count) {
    const ReadyPtr ready = std::move(unpersisted_readies_.front());
    unpersisted_readies_.pop_front();
    for (const cc_message& message : std::span(ready->persisted_messages, ready->persisted_message_count))
      send(message);
    fail_on_error(cc_raft_on_persisted(raft_.get(), ready->number));
  }
}

// --- committed entries ---

void RaftNode::apply(const cc_entry& entry) {
  if (failure_) return;
  const std::string_view data = to_string_view(entry.data);
  if (entry.kind == CC_MEMBERS) {  // the data of the entry are the list of members
    if (auto members = MemberList::decode(data)) {
      apply_membership(*std::move(members), entry.index);
    } else {
      fail_on_error(std::unexpected(members.error()));
    }
  } else if (!data.empty()) {
    const auto content = parse_frame_payload(data);
    if (!content) return fail_on_error(std::unexpected(content.error()));
    if (parse_frame_type(data) == FrameType::command) {
      if (!missing_state_) fail_on_error(delegate_.apply(entry.index, *content));
    } else if (auto members = MemberList::decode(*content)) {
      apply_membership(*std::move(members), entry.index);
    } else {
      fail_on_error(std::unexpected(members.error()));
    }
  }
  if (!failure_) mark_applied(entry.index, entry.term, data.size());
}

void RaftNode::mark_applied(Index index, Term term, std::size_t bytes) {
  CHECK(index == applied_.index + 1, index, applied_.index);
  applied_ = {.index = index, .term = term};
  unapplied_changes_.erase(unapplied_changes_.begin(), unapplied_changes_.upper_bound(index));
  cached_entry_bytes_ += bytes;
  snapshotter_.on_entry_applied(bytes);
}

// Persists the commit index, because after a restart votes are counted by the last list known to be committed.
void RaftNode::apply_membership(MemberList members, Index index) {
  members_ = std::move(members);
  membership_log_index_ = index;
  fail_on_error(storage_.save_commit_index(index));
}

// --- leadership ---

Index RaftNode::append(const std::vector<Proposal>& batch) {
  CHECK(can_accept_proposals());
  std::vector<cc_bytes> commands;
  commands.reserve(batch.size());
  for (const Proposal& proposal : batch)
    commands.push_back(to_ffi_bytes(proposal.entry.bytes));
  const Index first = cc_raft_propose(raft_.get(), commands.data(), commands.size());
  process_ready();
  return first;
}

// While one write is in progress, the next batch grows. During a transfer the successor must be able to catch up.
bool RaftNode::can_accept_proposals() const {
  return is_running() && role() == Role::leader && !is_transferring_leadership() && !has_pending_membership_change() &&
         persisting_count_ == 0 && !failure_ && !missing_state_;
}

bool RaftNode::has_pending_membership_change() const {
  return !status_.can_change_membership || applied_.index < pending_change_index_;
}

void RaftNode::request_read_index(std::uint64_t request_id) {
  fail_on_error(cc_raft_read_index(raft_.get(), request_id));
  process_ready();
}

// --- status ---

Role RaftNode::role() const {
  if (!raft_ || closing_ || failure_) return Role::unavailable;
  constexpr std::uint64_t kLeader = 2;
  return status_.role == 0 ? Role::follower : status_.role == kLeader ? Role::leader : Role::candidate;
}

bool RaftNode::has_lost_leader_contact() const {
  if (role() == Role::unavailable) return true;
  return role() != Role::leader && clock_.now() - last_leader_contact_ >= options_.election_timeout;
}

SteadyTime RaftNode::last_quorum_contact() const {
  if (is_sole_voter()) return SteadyTime::max();
  if (role() != Role::leader) return last_leader_contact_;
  const auto has_quorum_contact_since = [this](SteadyTime since) {
    std::size_t voters = members_.is_voter(self_) ? 1 : 0;
    for (const auto& [member, contact_at] : last_contacts_)
      voters += contact_at >= since && members_.is_voter(member) ? 1 : 0;
    return voters >= members_.quorum_size();
  };
  SteadyTime latest{};
  for (const auto& [member, contact_at] : last_contacts_) {
    if (contact_at > latest && members_.is_voter(member) && has_quorum_contact_since(contact_at)) latest = contact_at;
  }
  return latest;
}

NodeId RaftNode::find_node_id(MemberId id) const {
  if (id == 0) return {};
  const Member* const member = members_.find(id);
  return member != nullptr ? member->node_id : delegate_.find_node_id(id);
}

bool RaftNode::is_recently_active(MemberId member) const {
  const auto contact = last_contacts_.find(member);
  return contact != last_contacts_.end() && clock_.now() - contact->second < options_.election_timeout;
}

bool RaftNode::is_reachable(const NodeId& node) const {
  const Member* const member = members_.find_by_node_id(node);
  return member != nullptr && is_recently_active(member->member_id);
}

void RaftNode::fill_status(Status& status) const {
  status.role = role();
  status.stale = has_lost_leader_contact() || missing_state_;
  if (status.role == Role::unavailable) return;
  if (const NodeId leader_id = leader(); status.leader_id != leader_id || status.leader_address.empty()) {
    status.leader_id = leader_id;
    const Member* const member = members_.find(status_.leader);
    status.leader_address = member == nullptr ? "" : member->address;
  }
  status.term = status_.term;
  status.first_index = status_.first;
  status.last_index = status_.last;
  status.last_term = last_term_;
  status.commit_index = status_.commit;
  status.applied_index = applied_index();
  status.snapshot_index = snapshot_index();
  if (!std::ranges::equal(members_.items, status.members, [](const Member& a, const Status::MemberStatus& b) {
        return a.node_id == b.id && a.address == b.address && a.type == b.type;
      })) {
    status.members.clear();
    for (const Member& member : members_.items)
      status.members.push_back({.id = member.node_id, .address = member.address, .type = member.type});
  }
  const bool is_leader = status.role == Role::leader;
  for (std::size_t i = 0; i < members_.items.size(); ++i) {
    Status::MemberStatus& server = status.members[i];
    const MemberId id = members_.items[i].member_id;
    const bool self = id == self_;
    cc_progress progress{};
    server.site = self ? options_.site : members_.items[i].site;
    server.reachable = self || (is_leader && is_recently_active(id));
    server.match_index = self                                                        ? status_.written
                         : is_leader && cc_raft_progress(raft_.get(), id, &progress) ? progress.match
                                                                                     : 0;
  }
}

}  // namespace cc::consensus
