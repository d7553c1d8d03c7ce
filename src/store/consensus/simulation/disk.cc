#include "store/consensus/simulation/disk.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::consensus::simulation {
namespace {

constexpr std::uint64_t kStateBytes = 100;

Entry deep_copy(const Entry& entry) {
  const auto bytes = std::make_shared<const std::string>(entry.bytes);
  return {.term = entry.term, .kind = entry.kind, .bytes = *bytes, .bytes_owner = bytes};
}

std::string state_digest(const AppliedState& state) {
  return fmt::format("{:032}", state.hash);
}

bool is_fetched(const std::string& file) {
  return file.starts_with("fetched");
}

class SimulatedSnapshot final : public StateMachine::Snapshot {
 public:
  SimulatedSnapshot(Disk& disk, bool fails) : disk_(disk), state_(disk.state), fails_(fails) {}
  StateMachine::AppliedPosition last_applied() const override { return state_.position; }
  std::uint64_t size_bytes() const override { return kStateBytes; }
  Result<> write(const Path& file) override {
    if (fails_) return fail(Code::unavailable, "the disk failed");
    disk_.snapshots[file] = state_;
    return {};
  }
  Result<> sync_live_state_file() override {
    if (fails_) return fail(Code::unavailable, "the disk failed");
    disk_.synced_state = state_;
    return {};
  }

 private:
  Disk& disk_;
  const AppliedState state_;
  const bool fails_;
};

}  // namespace

void JobQueue::schedule(std::uint64_t due_step, std::move_only_function<void()> job) {
  jobs_.emplace(due_step, std::move(job));
  next_due_step_ = std::min(next_due_step_, due_step);
}

void JobQueue::run_due(std::uint64_t step) {
  while (has_due_job(step)) {
    auto job = jobs_.extract(jobs_.begin());
    next_due_step_ = jobs_.empty() ? UINT64_MAX : jobs_.begin()->first;
    job.mapped()();
  }
}

// --- the log ---

Result<> SimulatedLogStorage::bootstrap(const MemberList& members) {
  disk_.log.term = 1;
  const std::string list = members.encode();
  disk_.log.entries.push_back(deep_copy({.term = 1, .kind = EntryKind::membership, .bytes = list}));
  return {};
}

// A log that does not have the last entry of the snapshot is discarded.
Result<LogStorage::LoadResult> SimulatedLogStorage::load() {
  TRYV(sync_blocking());
  PersistentState& stored = disk_.log;
  const Index index = stored.snapshot.index;
  if (stored.first_index > index + 1) throw_violation(disk_.node, "has a gap in its log");
  if (stored.first_index <= index &&
      (index > disk_.last_index() || stored.entries[index - stored.first_index].term != stored.snapshot.term)) {
    stored.entries.clear();
    stored.first_index = index + 1;
  }
  return LoadResult{.state = stored, .encoded_snapshot_reference = disk_.encoded_snapshot_reference};
}

Result<> SimulatedLogStorage::save_vote(Term term, MemberId voted_for) {
  TRYV(sync_blocking());
  if (!world_.durability.syncs_vote) {
    unsynced_vote_ = {term, voted_for};
    return {};
  }
  PersistentState& stored = disk_.log;
  if (term < stored.term) throw_violation(disk_.node, "returns to an older term");
  if (term == stored.term && stored.voted_for != 0 && voted_for != stored.voted_for)
    throw_violation(disk_.node, "votes twice in a term");
  stored.term = term;
  stored.voted_for = voted_for;
  return {};
}

Result<> SimulatedLogStorage::save_commit_index(Index index) {
  TRYV(sync_blocking());
  disk_.commit_index = index;
  return {};
}

std::uint64_t SimulatedLogStorage::sync_completion_step() const {
  return std::max(clock_.current_step() + disk_.faults.sync_delay_steps, disk_.hangs_until_step);
}

std::uint64_t SimulatedLogStorage::write_completion_step() {
  return sync_completion_step() + 1 + world_.random_up_to(world_.max_write_steps * disk_.faults.slowdown_factor);
}

Result<> SimulatedLogStorage::sync_blocking() {
  clock_.simulate_stall(sync_completion_step() - clock_.current_step());
  return disk_.faults.fail_all_writes ? fail(Code::unavailable, "the disk failed") : Result<>();
}

void SimulatedLogStorage::append(std::vector<Entry> entries) {
  if (writing_ || is_installing_snapshot() || entries.empty())
    throw_violation(disk_.node, "appends when the storage does not allow it");
  writing_ = true;
  entries_ = std::move(entries);
  jobs.schedule(write_completion_step(), [this] {
    const bool fails = std::exchange(disk_.faults.fail_next_write, false) || disk_.faults.fail_all_writes;
    write_entries(fails ? world_.random_up_to(entries_.size()) : entries_.size());
    if (unsynced_vote_) std::tie(disk_.log.term, disk_.log.voted_for) = *unsynced_vote_;
    writing_ = false;
    delegate().on_appended(fails ? fail(Code::unavailable, "the disk failed") : Result<>(), {});
  });
}

void SimulatedLogStorage::truncate(Index from_index) {
  if (writing_ || is_saving_snapshot() || from_index < disk_.log.first_index ||
      from_index <= disk_.log.snapshot.index || from_index > disk_.last_index())
    throw_violation(disk_.node, fmt::format("truncates its log at {} when the storage does not allow it", from_index));
  truncate_from_ = from_index;
}

void SimulatedLogStorage::write_entries(std::size_t count) {
  if (const auto from = std::exchange(truncate_from_, std::nullopt))
    disk_.log.entries.resize(*from - disk_.log.first_index);
  for (std::size_t i = 0; i < count; ++i)
    disk_.log.entries.push_back(deep_copy(entries_[i]));
}

void SimulatedLogStorage::save_snapshot(const SnapshotMetadata& metadata, std::string encoded_reference,
                                        unsigned trailing_entries) {
  if (is_saving_snapshot() || (trailing_entries == 0 && writing_))
    throw_violation(disk_.node, "puts a snapshot when the storage does not allow it");
  snapshot_ = {.metadata = metadata, .reference = std::move(encoded_reference), .trailing_entries = trailing_entries};
  jobs.schedule(write_completion_step(), [this] {
    write_snapshot_record();
    remove_entries();
    snapshot_.reset();
    delegate().on_snapshot_saved({});
  });
}

void SimulatedLogStorage::write_snapshot_record() {
  disk_.log.snapshot = snapshot_->metadata;
  disk_.encoded_snapshot_reference = snapshot_->reference;
  disk_.log_compacted = false;
}

// FileLogStorage removes whole segments, so it keeps at least as many entries.
void SimulatedLogStorage::remove_entries() {
  PersistentState& stored = disk_.log;
  const Index after = snapshot_->metadata.index + 1;
  if (snapshot_->trailing_entries == 0) {
    stored.entries.clear();
    stored.first_index = after;
    return;
  }
  if (after > disk_.last_index() + 1) throw_violation(disk_.node, "has a gap in its log");
  for (; stored.first_index + snapshot_->trailing_entries < after; ++stored.first_index) {
    stored.entries.pop_front();
    disk_.log_compacted = true;
  }
}

void SimulatedLogStorage::run_in_background(std::move_only_function<void()> work,
                                            std::move_only_function<void()> on_done) {
  jobs.schedule(write_completion_step(), [work = std::move(work), on_done = std::move(on_done)]() mutable {
    work();
    on_done();
  });
}

void SimulatedLogStorage::poll() {
  if (closing_ && jobs.empty() && !std::exchange(closed_, true)) delegate().on_storage_closed();
}

void SimulatedLogStorage::crash() {
  if (writing_ && world_.random_bool(0.7)) write_entries(world_.random_up_to(entries_.size()));
  if (!snapshot_ || world_.random_bool(0.3)) return;
  write_snapshot_record();
  if (world_.random_bool(0.5)) remove_entries();
}

// --- snapshots ---

Result<> SimulatedSnapshotStore::initialize() const {
  std::erase_if(disk_.snapshots, [](const auto& entry) { return is_fetched(entry.first); });
  return {};
}

Result<> SimulatedSnapshotStore::verify(const Path& file, const SnapshotReference& reference) const {
  const auto found = disk_.snapshots.find(file);
  if (found != disk_.snapshots.end() && state_digest(found->second) == reference.sha256) return {};
  return fail(Code::corruption, fmt::format("the snapshot {} is missing or corrupt", file.string()));
}

void SimulatedSnapshotStore::on_committed(const SnapshotReference& reference) {
  const std::string before = std::exchange(latest_path_, file_path(reference).string());
  std::erase_if(disk_.snapshots, [&](const auto& entry) {
    return !is_fetched(entry.first) &&
           (reference.uses_live_state_file || (entry.first != latest_path_ && entry.first != before));
  });
}

Result<SnapshotReference> SimulatedSnapshotStore::write(StateMachine::Snapshot& snapshot) const {
  SnapshotReference reference{.last_applied = snapshot.last_applied(), .size_bytes = snapshot.size_bytes()};
  TRYV(snapshot.write(file_path(reference)));
  reference.sha256 = state_digest(disk_.snapshots.at(file_path(reference)));
  return reference;
}

void SimulatedSnapshotStore::on_snapshot_failed(const Error& error) {
  if (error.code != Code::unavailable) throw_violation(disk_.node, "cannot take a snapshot: " + error.message);
}

Result<> SimulatedSnapshotStore::commit_download(const Path& download_path, const SnapshotReference& reference) {
  const auto found = disk_.snapshots.extract(download_path);
  if (!found) return fail(Code::not_found, fmt::format("there is no file {}", download_path.string()));
  disk_.snapshots[file_path(reference)] = found.mapped();
  return {};
}

// --- the state machine ---

Result<std::string> SimulatedStateMachine::apply(Index index, std::string_view command) {
  if (index <= state_.position.index) throw_violation(disk_.node, "gets committed entries in the wrong order");
  state_ = {.position = {.index = index, .command_crc = crc32(command)},
            .hash = state_.hash * 0x9e3779b97f4a7c15U + hash64(command) + index};
  if (command.starts_with(kSlowCommandPrefix)) {
    const std::uint64_t steps = kStepsPerElectionTimeout + hash64(command) % (2 * kStepsPerElectionTimeout);
    clock_.simulate_stall(steps + world_.random_up_to(steps));
  }
  history_.record_apply(disk_.node, command, state_, clock_.current_step());
  return expected_apply_result(index, command);
}

Result<> SimulatedStateMachine::deliver_to_readers(std::move_only_function<void()> on_visible) {
  visible_index_ = std::max(visible_index_, state_.position.index);
  on_visible();
  return {};
}

Result<> SimulatedStateMachine::commit() {
  clock_.simulate_stall(disk_.faults.commit_delay_steps);
  disk_.state = state_;
  return {};
}

Result<std::unique_ptr<StateMachine::Snapshot>> SimulatedStateMachine::begin_snapshot() {
  return std::make_unique<SimulatedSnapshot>(disk_, world_.random_bool(0.02));
}

Result<> SimulatedStateMachine::restore(const Path& file) {
  const auto found = disk_.snapshots.find(file);
  if (found == disk_.snapshots.end()) return fail(Code::not_found, fmt::format("there is no file {}", file.string()));
  disk_.synced_state = disk_.state = state_ = found->second;
  visible_index_ = std::max(visible_index_, state_.position.index);
  history_.record_restore(disk_.node, state_);
  return {};
}

}  // namespace cc::consensus::simulation
