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

constexpr std::size_t kMaxEntriesAtOnce = 8192;  // maximum number of entries in one write
// While the disk hangs, each message leaves a response that waits for it. Further messages are dropped.
constexpr std::size_t kMaxUnwritten = 65536;
constexpr int kTicksOfAHeartbeat = 4;
constexpr int kTimeoutsOfASlowNode = 5;  // until it campaigns: time for two elections of the others
constexpr std::uint64_t kCandidate = 1;  // cc_status::role: asks for votes, after a majority has given its pre-vote
constexpr int kTimeoutsOfAnInstallation = 20;  // election timeouts until a snapshot is offered again

}  // namespace

RaftNode::RaftNode(const Clock& clock, LogStorage& storage, SnapshotStore& snapshots, const Options& options,
                   Pace& pace, Owner& owner, const EngineOptions& engine)
    : clock_(clock),
      storage_(storage),
      snapshots_(snapshots),
      options_(options),
      pace_(pace),
      owner_(owner),
      engine_(engine),
      self_(storage.member()),
      taker_(clock, storage, snapshots, options, *this),
      receiver_(storage, snapshots) {
  storage_.set_owner(*this);
}

// --- opening and closing ---

Result<> RaftNode::open(Index applied) {
  TRY(const bool exists, storage_.prepare());
  TRYV(snapshots_.prepare());
  if (!exists && applied > 0) {
    return fail(errors::StateWithoutLog{.folder = storage_.path().string()});
  }
  return load(applied);
}

Result<> RaftNode::form(const Members& members) {
  CHECK(empty(), last());
  TRYV(storage_.bootstrap(members));
  return load(0);
}

Result<> RaftNode::load(Index applied) {
  TRY(auto loaded, storage_.load());
  SnapshotReference reference;
  // The snapshot may have the same fault as the state. As one without a file, it is neither restored nor offered to
  // others.
  if (options_.fetch_state && applied == 0)
    loaded.reference = SnapshotReference{.applied = {.index = 1}, .in_place = true}.encode();
  if (!loaded.reference.empty()) {
    TRY(reference, SnapshotReference::decode(loaded.reference));
    lacks_state_ = reference.in_place && applied < reference.applied.index;
    if (!reference.is_empty()) {
      if (!lacks_state_) TRYV(owner_.restore(reference, false));
      snapshots_.found(reference);
    }
  }
  on_disk_ = loaded.stored.first + loaded.stored.entries.size() - 1;
  TRY(const Index known, storage_.committed());
  TRY(RestartPoint start, restart_point(loaded.stored, self_, std::max(applied, known)));
  SnapshotPoint point = loaded.stored.snapshot;
  applied_ = {.index = point.index, .term = point.term};
  while (applied_.index < start.committed) {
    const Entry& entry = loaded.stored.entries[applied_.index + 1 - loaded.stored.first];
    if (entry.kind == EntryKind::command && frame_of(entry.bytes) == Frame::command) {
      TRY(const std::string_view command, unframe(entry.bytes));
      if (!lacks_state_) TRYV(owner_.apply(applied_.index + 1, command));
    }
    this->applied(applied_.index + 1, entry.term, entry.bytes.size());
  }
  members_ = std::move(start.members);
  members_index_ = start.members_index;
  if (lacks_state_) {
    if (only_voter()) {
      return fail(errors::StateBehindLogStart{
          .folder = storage_.path().string(), .first = reference.applied.index, .applied = applied});
    }
    log.error("the state is missing, or older than the beginning of the log; requesting it from another node",
              {{"applied", applied}, {"needed", reference.applied.index}});
  }
  // A single node sends its log to no other node, so committed entries stay on disk only. A node that joins gets a
  // snapshot.
  if (members_.all.size() == 1)
    std::erase_if(start.entries, [&](const cc_entry& entry) { return entry.index <= start.committed; });
  for (const cc_entry& entry : start.entries) {
    if (entry.kind == CC_MEMBERS && entry.index > start.committed) changes_.insert(entry.index);
  }

  const std::int64_t election_ticks = options_.election_timeout / tick_interval(options_);
  const cc_raft_options with{
      .id = self_,
      .election_ticks = static_cast<std::uint64_t>(std::max<std::int64_t>(election_ticks, kTicksOfAHeartbeat + 1)),
      .heartbeat_ticks = kTicksOfAHeartbeat,
      .message_bytes = engine_.message_bytes,
      .messages_on_the_way = engine_.messages_on_the_way,
      .proposed_bytes = engine_.message_bytes + 2 * options_.max_pending_bytes,  // Proposals has a lower limit
      .seed = engine_.seed};
  const std::string members = encode_for_raft(members_);
  const cc_snapshot from{.index = start.committed, .term = start.term, .members = view_of(members), .data = {}};
  raft_.reset(cc_raft_new(&with, loaded.stored.term, loaded.stored.vote, start.committed, &from, start.entries.data(),
                          start.entries.size()));
  if (raft_ == nullptr) {
    return fail(errors::RaftLogLacksEntries{.folder = storage_.path().string()});
  }
  // For nodes that lack the beginning of the log: until the first snapshot, this is the list of the initial members.
  if (point.index == 0 && loaded.stored.first == 1 && !loaded.stored.entries.empty()) {
    TRY(auto founders, members_after(loaded.stored.entries.front()));
    if (founders) point = {.index = 1, .term = 1, .members = *std::move(founders), .members_index = 1};
  }
  taker_.loaded(point, reference);
  if (point.index > 0) compact(reference, 0);
  cc_raft_status(raft_.get(), &status_);
  last_term_ = loaded.stored.entries.empty() ? point.term : loaded.stored.entries.back().term;
  if (only_voter()) require(cc_raft_campaign(raft_.get()));
  process_ready();
  if (broken_) return fail(*broken_);
  return {};
}

void RaftNode::close() {
  closing_ = true;
  taker_.close();
  receiver_.close();
  storage_.close();
}

void RaftNode::storage_closed() {
  unwritten_.clear();
  pace_.forget_writes();
  owner_.closed();
}

void RaftNode::require(Result<> outcome) {
  if (outcome || broken_) return;
  broken_ = std::move(outcome).error();
  owner_.failed(*broken_);
}

void RaftNode::require(bool raft_works) {
  if (!raft_works) require(fail(Code::internal, fmt::format("raft-rs failed: {}", cc_raft_error(raft_.get()))));
}

// --- events ---

std::chrono::milliseconds RaftNode::tick_interval(const Options& options) {
  return std::max(std::chrono::milliseconds(1), options.heartbeat_interval / kTicksOfAHeartbeat);
}

void RaftNode::tick() {
  if (!runs()) return;
  // Without ticks it would also go on refusing its vote, as if it had just heard the leader.
  require(lets_others_campaign() ? cc_raft_forget_leader(raft_.get(), status_.leader) : cc_raft_tick(raft_.get()));
  process_ready();
  campaign_early();
  probe_disk();
  if (lacks_state_) ask_for_state();
  if (role() != Role::leader) return;
  correct_voters();
  // Offers a snapshot again to members that did not get it.
  const auto longest = kTimeoutsOfAnInstallation * options_.election_timeout;
  for (auto at = offered_.begin(); at != offered_.end();) {
    cc_member member{};
    const bool waits = cc_raft_member(raft_.get(), at->first, &member) && member.snapshot;
    const bool late = clock_.now() - at->second >= longest;
    if (waits && late) require(cc_raft_snapshot_sent(raft_.get(), at->first, false));
    at = !waits || late ? offered_.erase(at) : std::next(at);
  }
  process_ready();
}

// A slow voter only waits longer than the others. It must campaign in the end: it may be the only one with all entries.
bool RaftNode::lets_others_campaign() const {
  if (!pace_.slow() || role() == Role::leader || !members_.votes(self_)) return false;
  const Mono::duration silence = clock_.now() - leader_heard_;
  return silence >= options_.election_timeout - 3 * tick_interval(options_) &&
         silence < kTimeoutsOfASlowNode * options_.election_timeout;
}

void RaftNode::alive(MemberId member) {
  if (!runs() || member == 0) return;
  if (role() == Role::leader) heard_[member] = clock_.now();
  if (status_.leader == member) leader_heard_ = clock_.now();
  require(cc_raft_alive(raft_.get(), member));
}

void RaftNode::receive(MemberId from, std::string_view message) {
  if (!runs() || unwritten_.size() >= kMaxUnwritten) return;
  const bool was_empty = empty();
  heard_[from] = clock_.now();
  require(cc_raft_step(raft_.get(), from, view_of(message)));
  process_ready();
  // Only messages that restart the election timeout show that the sender still leads: not one of an earlier term, or
  // its request for a pre-vote. lets_others_campaign() relies on both times beginning together.
  if (status_.leader == from && status_.election_elapsed == 0) leader_heard_ = heard_[from];
  if (was_empty && !empty())
    log.info("this node joins the cluster", {{"by", owner_.node_of(from).text()}, {"term", term()}});
}

bool RaftNode::allows_from_observer(std::string_view message) const {
  return runs() && cc_raft_allows_from_observer(raft_.get(), view_of(message));
}

void RaftNode::hello_received(MemberId member) {
  if (!runs()) return;
  require(cc_raft_unreachable(raft_.get(), member));
  process_ready();
}

void RaftNode::process_ended(MemberId member) {
  if (!runs() || member == 0 || status_.leader != member || role() == Role::leader) return;
  log.info("the leader closed its connections; a new leader will be elected",
           {{"leader", node_of(member).text()}, {"term", term()}});
  if (!pace_.slow()) early_election_.emplace(members_, self_, member, options_, clock_.now());
  require(cc_raft_forget_leader(raft_.get(), member));
  process_ready();
  campaign_early();
}

void RaftNode::campaign_early() {
  if (!early_election_ || !runs()) return;
  if (status_.leader != 0 || early_election_->is_over(clock_.now())) return early_election_.reset();
  if (!early_election_->should_campaign(clock_.now(), status_.role == kCandidate)) return;
  require(cc_raft_campaign(raft_.get()));
  process_ready();
}

void RaftNode::check() {
  storage_.check();
  if (runs()) hand_over_fetched();
}

void RaftNode::flush() {
  if (!runs()) return;
  if (role() == Role::leader) {
    require(cc_raft_announce_commit(raft_.get()));
    process_ready();
  }
  write();
  forget_entries_if_alone();
  take_snapshot_if_due(false);
}

// Carries out the work that raft-rs returns, until there is none left.
void RaftNode::process_ready() {
  while (!broken_ && !closing_) {
    Ready ready(cc_raft_take(raft_.get()));
    if (!ready) break;
    handle_ready(std::move(ready));
  }
  if (*cc_raft_error(raft_.get()) != '\0') require(false);
  const cc_status before = status_;
  cc_raft_status(raft_.get(), &status_);
  if (!broken_) {
    CHECK(status_.term >= before.term && status_.commit >= before.commit, before.term, term(), before.commit, commit());
    CHECK(applied_.index <= status_.commit && status_.commit <= status_.last, applied_.index, commit(), last());
  }
  pace_.log_reached(status_.last, status_.commit);
  taker_.set_copy_wanted(status_.snapshot_wanted, status_.last);
  if (role() != Role::leader) change_ = 0;
}

void RaftNode::handle_ready(Ready ready) {
  // Before any message: a node that forgot its vote in a crash could give a second one in the same term.
  if (ready->vote_changed) require(storage_.store(ready->term, ready->vote));
  if (broken_) return;
  // Only a leader has these. Its followers may write an entry before it does, because it counts itself only when the
  // entry is on its own disk (section 10.2.1 of Ongaro's thesis).
  for (const cc_message& message : std::span(ready->now, ready->now_n))
    send(message);
  for (const cc_entry& entry : std::span(ready->committed, ready->committed_n))
    apply(entry);
  reads_.insert(reads_.end(), ready->reads, ready->reads + ready->reads_n);
  if (ready->entries_n > 0) last_term_ = ready->entries[ready->entries_n - 1].term;
  if (ready->snapshot.index > 0) last_term_ = ready->snapshot.term;
  // Also one without entries waits for earlier writes: its responses may acknowledge them.
  unwritten_.push_back(std::move(ready));
  if (writing_ == 0 && unwritten_.size() == 1 && unwritten_.front()->entries_n == 0 &&
      unwritten_.front()->snapshot.index == 0)
    written(1);
}

void RaftNode::send(const cc_message& message) {
  if (message.kind == CC_MESSAGE_SNAPSHOT) offered_[message.to] = clock_.now();
  owner_.send(message.to, message);
}

// --- the disk ---
// One write at a time, with everything that has accumulated.
void RaftNode::write() {
  if (broken_ || closing_ || writing_ > 0 || unwritten_.empty() || storage_.writing()) return;
  if (const cc_snapshot& snapshot = unwritten_.front()->snapshot; snapshot.index > 0) return put_fetched(snapshot);
  std::vector<Entry> entries;
  std::size_t readies = 0;
  for (const Ready& ready : unwritten_) {
    if (ready->snapshot.index > 0 || entries.size() >= kMaxEntriesAtOnce) break;
    if (ready->entries_n > 0) {
      const Index first = ready->entries[0].index;
      CHECK(first <= on_disk_ + 1, first, on_disk_);
      if (first <= on_disk_) {
        // Truncating the log and writing a snapshot must not overlap.
        if (!entries.empty() || storage_.putting()) break;
        CHECK(first > applied_.index, first, applied_.index);  // a committed entry is never replaced
        changes_.erase(changes_.lower_bound(first), changes_.end());
        storage_.truncate(first);
      }
      for (const cc_entry& entry : std::span(ready->entries, ready->entries_n)) {
        entries.push_back(to_disk(entry));
        if (entry.kind == CC_MEMBERS) changes_.insert(entry.index);
      }
      on_disk_ = first + ready->entries_n - 1;
    }
    ++readies;
  }
  if (readies == 0) return;
  if (entries.empty()) {
    written(readies);
    process_ready();
    return write();
  }
  writing_ = readies;
  append_to_disk(std::move(entries));
}

void RaftNode::append_to_disk(std::vector<Entry> entries) {
  std::size_t bytes = 0;
  for (const Entry& entry : entries)
    bytes += entry.bytes.size();
  pace_.write_began(Pace::Write::append, bytes, on_disk_);
  storage_.append(std::move(entries));
}

// An error is left to the next append, which has someone to tell.
void RaftNode::probe_disk() {
  if (!runs() || members_.all.size() < 2 || !pace_.wants_probe()) return;
  pace_.write_began(Pace::Write::probe, 0);
  storage_.run([this] { static_cast<void>(storage_.probe()); }, [this] { pace_.write_ended(Pace::Write::probe); });
}

void RaftNode::appended(Result<> how, std::chrono::nanoseconds took) {
  pace_.write_ended(Pace::Write::append);
  if (closing_) return;
  if (!how) return require(std::move(how));
  if (after_writing_) return require(std::unexpected(*std::exchange(after_writing_, std::nullopt)));
  owner_.written(took);
  written(std::exchange(writing_, 0));
  process_ready();
}

// Only now may the others learn of these entries: the leader commits by such responses.
void RaftNode::written(std::size_t readies) {
  CHECK(readies <= unwritten_.size(), readies, unwritten_.size());
  for (; readies > 0 && !broken_ && !closing_; --readies) {
    const Ready ready = std::move(unwritten_.front());
    unwritten_.pop_front();
    for (const cc_message& message : std::span(ready->after, ready->after_n))
      send(message);
    require(cc_raft_written(raft_.get(), ready->number));
  }
}

// --- committed entries ---

void RaftNode::apply(const cc_entry& entry) {
  if (broken_) return;
  const std::string_view data = view_of(entry.data);
  if (entry.kind == CC_MEMBERS) {  // the data of the entry are the list of members
    if (auto members = Members::decode(data)) {
      change_members(*std::move(members), entry.index);
    } else {
      require(std::unexpected(members.error()));
    }
  } else if (!data.empty()) {
    const auto content = unframe(data);
    if (!content) return require(std::unexpected(content.error()));
    if (frame_of(data) == Frame::command) {
      if (!lacks_state_) require(owner_.apply(entry.index, *content));
    } else if (auto members = Members::decode(*content)) {
      change_members(*std::move(members), entry.index);
    } else {
      require(std::unexpected(members.error()));
    }
  }
  if (!broken_) applied(entry.index, entry.term, data.size());
}

void RaftNode::applied(Index index, Term term, std::size_t bytes) {
  CHECK(index == applied_.index + 1, index, applied_.index);
  applied_ = {.index = index, .term = term};
  changes_.erase(changes_.begin(), changes_.upper_bound(index));
  bytes_held_ += bytes;
  taker_.entry_applied(bytes);
}

// After a restart, votes are counted by the last list that is known to be committed.
void RaftNode::change_members(Members members, Index index) {
  members_ = std::move(members);
  members_index_ = index;
  require(storage_.set_committed(index));
}

// --- leadership ---

Index RaftNode::append(const std::vector<Proposal>& batch) {
  CHECK(takes_proposals());
  std::vector<cc_bytes> commands;
  commands.reserve(batch.size());
  for (const Proposal& proposal : batch)
    commands.push_back(view_of(proposal.entry.bytes));
  const Index first = cc_raft_propose(raft_.get(), commands.data(), commands.size());
  process_ready();
  return first;
}

// While one write is in progress, the next batch grows. During a transfer the successor must be able to catch up.
bool RaftNode::takes_proposals() const {
  return runs() && role() == Role::leader && !transferring() && !change_pending() && writing_ == 0 && !broken_ &&
         !lacks_state_;
}

bool RaftNode::change_pending() const {
  return !status_.may_change || applied_.index < change_;
}

void RaftNode::read(std::uint64_t context) {
  require(cc_raft_read(raft_.get(), context));
  process_ready();
}

// --- status ---

Role RaftNode::role() const {
  if (!raft_ || closing_ || broken_) return Role::unavailable;
  constexpr std::uint64_t kLeader = 2;
  return status_.role == 0 ? Role::follower : status_.role == kLeader ? Role::leader : Role::candidate;
}

bool RaftNode::stale() const {
  if (role() == Role::unavailable) return true;
  return role() != Role::leader && clock_.now() - leader_heard_ >= options_.election_timeout;
}

Mono RaftNode::last_contact() const {
  if (only_voter()) return Mono::max();
  if (role() != Role::leader) return leader_heard_;
  const auto heard_from_majority_since = [this](Mono since) {
    std::size_t voters = members_.votes(self_) ? 1 : 0;
    for (const auto& [member, at] : heard_)
      voters += at >= since && members_.votes(member) ? 1 : 0;
    return voters >= members_.majority();
  };
  Mono newest{};
  for (const auto& [member, at] : heard_) {
    if (at > newest && members_.votes(member) && heard_from_majority_since(at)) newest = at;
  }
  return newest;
}

NodeId RaftNode::node_of(MemberId id) const {
  if (id == 0) return {};
  const Member* const member = members_.find(id);
  return member != nullptr ? member->node : owner_.node_of(id);
}

bool RaftNode::was_heard_recently(MemberId member) const {
  const auto heard = heard_.find(member);
  return heard != heard_.end() && clock_.now() - heard->second < options_.election_timeout;
}

bool RaftNode::is_reachable(const NodeId& node) const {
  const Member* const member = members_.find_node(node);
  return member != nullptr && was_heard_recently(member->id);
}

void RaftNode::fill(Status& status) const {
  status.role = role();
  status.stale = stale() || lacks_state_;
  if (status.role == Role::unavailable) return;
  if (const NodeId leads = leader(); status.leader_id != leads || status.leader_address.empty()) {
    status.leader_id = leads;
    const Member* const member = members_.find(status_.leader);
    status.leader_address = member == nullptr ? "" : member->address;
  }
  status.term = status_.term;
  status.first = status_.first;
  status.last = status_.last;
  status.last_term = last_term_;
  status.commit = status_.commit;
  status.applied = applied();
  status.snapshot = snapshot();
  if (!std::ranges::equal(members_.all, status.servers, [](const Member& a, const Status::Server& b) {
        return a.node == b.id && a.address == b.address && a.membership == b.membership;
      })) {
    status.servers.clear();
    for (const Member& member : members_.all)
      status.servers.push_back({.id = member.node, .address = member.address, .membership = member.membership});
  }
  const bool leads = status.role == Role::leader;
  for (std::size_t i = 0; i < members_.all.size(); ++i) {
    Status::Server& server = status.servers[i];
    const MemberId id = members_.all[i].id;
    const bool self = id == self_;
    cc_member known{};
    server.site = self ? options_.site : members_.all[i].site;
    server.reachable = self || (leads && was_heard_recently(id));
    server.match = self ? status_.written : leads && cc_raft_member(raft_.get(), id, &known) ? known.match : 0;
  }
}

}  // namespace cc::consensus
