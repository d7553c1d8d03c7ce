#include "store/consensus/simulation/disk.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::consensus::simulation {
namespace {

constexpr std::uint64_t kStateBytes = 100;

Entry with_own_bytes(const Entry& entry) {
  const auto bytes = std::make_shared<const std::string>(entry.bytes);
  return {.term = entry.term, .kind = entry.kind, .bytes = *bytes, .owner = bytes};
}

std::string digest_of(const State& state) {
  return fmt::format("{:032}", state.hash);
}

bool is_fetched(const std::string& file) {
  return file.starts_with("fetched");
}

class HeldState final : public StateMachine::Snapshot {
 public:
  HeldState(Disk& disk, bool fails) : disk_(disk), state_(disk.state), fails_(fails) {}
  StateMachine::Applied applied() const override { return state_.applied; }
  std::uint64_t bytes() const override { return kStateBytes; }
  Result<> write(const Path& file) override {
    if (fails_) return fail(Code::unavailable, "the disk failed");
    disk_.snapshots[file] = state_;
    return {};
  }
  Result<> secure() override {
    if (fails_) return fail(Code::unavailable, "the disk failed");
    disk_.synced_state = state_;
    return {};
  }

 private:
  Disk& disk_;
  const State state_;
  const bool fails_;
};

}  // namespace

void Jobs::add(std::uint64_t step, std::move_only_function<void()> job) {
  jobs_.emplace(step, std::move(job));
  next_ = std::min(next_, step);
}

void Jobs::run_due(std::uint64_t step) {
  while (due(step)) {
    auto job = jobs_.extract(jobs_.begin());
    next_ = jobs_.empty() ? UINT64_MAX : jobs_.begin()->first;
    job.mapped()();
  }
}

// --- the log ---

Result<> SimulatedLog::bootstrap(const Members& members) {
  disk_.log.term = 1;
  const std::string list = members.encode();
  disk_.log.entries.push_back(with_own_bytes({.term = 1, .kind = EntryKind::members, .bytes = list}));
  return {};
}

// A log that does not have the last entry of the snapshot is discarded.
Result<LogStorage::Loaded> SimulatedLog::load() {
  TRYV(sync_in_this_call());
  Stored& stored = disk_.log;
  const Index index = stored.snapshot.index;
  if (stored.first > index + 1) violation(disk_.node, "has a gap in its log");
  if (stored.first <= index &&
      (index > disk_.last() || stored.entries[index - stored.first].term != stored.snapshot.term)) {
    stored.entries.clear();
    stored.first = index + 1;
  }
  return Loaded{.stored = stored, .reference = disk_.reference};
}

Result<> SimulatedLog::store(Term term, MemberId vote) {
  TRYV(sync_in_this_call());
  if (!world_.rules.syncs_vote) {
    unsynced_vote_ = {term, vote};
    return {};
  }
  Stored& stored = disk_.log;
  if (term < stored.term) violation(disk_.node, "returns to an older term");
  if (term == stored.term && stored.vote != 0 && vote != stored.vote) violation(disk_.node, "votes twice in a term");
  stored.term = term;
  stored.vote = vote;
  return {};
}

Result<> SimulatedLog::set_committed(Index index) {
  TRYV(sync_in_this_call());
  disk_.committed = index;
  return {};
}

std::uint64_t SimulatedLog::end_of_a_sync() const {
  return std::max(clock_.step() + disk_.faults.sync_steps, disk_.hangs_until);
}

std::uint64_t SimulatedLog::end_of_a_write() {
  return end_of_a_sync() + 1 + world_.random(world_.max_write_steps * disk_.faults.slowdown);
}

Result<> SimulatedLog::sync_in_this_call() {
  clock_.block(end_of_a_sync() - clock_.step());
  return disk_.faults.fails ? fail(Code::unavailable, "the disk failed") : Result<>();
}

void SimulatedLog::append(std::vector<Entry> entries) {
  if (writing_ || replaces_log() || entries.empty())
    violation(disk_.node, "appends when the storage does not allow it");
  writing_ = true;
  entries_ = std::move(entries);
  jobs.add(end_of_a_write(), [this] {
    const bool fails = std::exchange(disk_.faults.fails_once, false) || disk_.faults.fails;
    write_entries(fails ? world_.random(entries_.size()) : entries_.size());
    if (unsynced_vote_) std::tie(disk_.log.term, disk_.log.vote) = *unsynced_vote_;
    writing_ = false;
    owner().appended(fails ? fail(Code::unavailable, "the disk failed") : Result<>(), {});
  });
}

void SimulatedLog::truncate(Index from) {
  if (writing_ || putting() || from < disk_.log.first || from <= disk_.log.snapshot.index || from > disk_.last())
    violation(disk_.node, fmt::format("truncates its log at {} when the storage does not allow it", from));
  truncates_ = from;
}

void SimulatedLog::write_entries(std::size_t count) {
  if (const auto from = std::exchange(truncates_, std::nullopt)) disk_.log.entries.resize(*from - disk_.log.first);
  for (std::size_t i = 0; i < count; ++i)
    disk_.log.entries.push_back(with_own_bytes(entries_[i]));
}

void SimulatedLog::put_snapshot(const SnapshotPoint& point, std::string reference, unsigned keep) {
  if (putting() || (keep == 0 && writing_)) violation(disk_.node, "puts a snapshot when the storage does not allow it");
  snapshot_ = {.point = point, .reference = std::move(reference), .keep = keep};
  jobs.add(end_of_a_write(), [this] {
    write_snapshot_record();
    remove_entries();
    snapshot_.reset();
    owner().snapshot_put({});
  });
}

void SimulatedLog::write_snapshot_record() {
  disk_.log.snapshot = snapshot_->point;
  disk_.reference = snapshot_->reference;
  disk_.trimmed = false;
}

// LogFiles removes whole segments, so it keeps at least as many entries.
void SimulatedLog::remove_entries() {
  Stored& stored = disk_.log;
  const Index after = snapshot_->point.index + 1;
  if (snapshot_->keep == 0) {
    stored.entries.clear();
    stored.first = after;
    return;
  }
  if (after > disk_.last() + 1) violation(disk_.node, "has a gap in its log");
  for (; stored.first + snapshot_->keep < after; ++stored.first) {
    stored.entries.pop_front();
    disk_.trimmed = true;
  }
}

void SimulatedLog::run(std::move_only_function<void()> work, std::move_only_function<void()> done) {
  jobs.add(end_of_a_write(), [work = std::move(work), done = std::move(done)]() mutable {
    work();
    done();
  });
}

void SimulatedLog::check() {
  if (closing_ && jobs.empty() && !std::exchange(closed_, true)) owner().storage_closed();
}

void SimulatedLog::crash() {
  if (writing_ && world_.chance(0.7)) write_entries(world_.random(entries_.size()));
  if (!snapshot_ || world_.chance(0.3)) return;
  write_snapshot_record();
  if (world_.chance(0.5)) remove_entries();
}

// --- snapshots ---

Result<> SimulatedSnapshots::prepare() const {
  std::erase_if(disk_.snapshots, [](const auto& each) { return is_fetched(each.first); });
  return {};
}

Result<> SimulatedSnapshots::verify(const Path& file, const SnapshotReference& reference) const {
  const auto found = disk_.snapshots.find(file);
  if (found != disk_.snapshots.end() && digest_of(found->second) == reference.sha256) return {};
  return fail(Code::corruption, fmt::format("the snapshot {} is missing or damaged", file.string()));
}

void SimulatedSnapshots::done(const SnapshotReference& reference) {
  const std::string before = std::exchange(newest_, file(reference).string());
  std::erase_if(disk_.snapshots, [&](const auto& each) {
    return !is_fetched(each.first) && (reference.in_place || (each.first != newest_ && each.first != before));
  });
}

Result<SnapshotReference> SimulatedSnapshots::write(StateMachine::Snapshot& snapshot) const {
  SnapshotReference reference{.applied = snapshot.applied(), .bytes = snapshot.bytes()};
  TRYV(snapshot.write(file(reference)));
  reference.sha256 = digest_of(disk_.snapshots.at(file(reference)));
  return reference;
}

void SimulatedSnapshots::failed(const Error& why) {
  if (why.code != Code::unavailable) violation(disk_.node, "cannot take a snapshot: " + why.message);
}

Result<> SimulatedSnapshots::keep_fetched(const Path& fetched, const SnapshotReference& reference) {
  const auto found = disk_.snapshots.extract(fetched);
  if (!found) return fail(Code::not_found, fmt::format("there is no file {}", fetched.string()));
  disk_.snapshots[file(reference)] = found.mapped();
  return {};
}

// --- the state machine ---

Result<std::string> SimulatedMachine::apply(Index index, std::string_view command) {
  if (index <= state_.applied.index) violation(disk_.node, "gets committed entries in the wrong order");
  state_ = {.applied = {.index = index, .crc = crc32(command)},
            .hash = state_.hash * 0x9e3779b97f4a7c15U + hash64(command) + index};
  if (command.starts_with(kLongCommand)) {
    const std::uint64_t steps = kStepsOfATimeout + hash64(command) % (2 * kStepsOfATimeout);
    clock_.block(steps + world_.random(steps));
  }
  history_.applied(disk_.node, command, state_, clock_.step());
  return result_of(index, command);
}

Result<> SimulatedMachine::deliver(std::move_only_function<void()> then) {
  visible_ = std::max(visible_, state_.applied.index);
  then();
  return {};
}

Result<> SimulatedMachine::commit() {
  clock_.block(disk_.faults.commit_steps);
  disk_.state = state_;
  return {};
}

Result<std::unique_ptr<StateMachine::Snapshot>> SimulatedMachine::begin_snapshot() {
  return std::make_unique<HeldState>(disk_, world_.chance(0.02));
}

Result<> SimulatedMachine::restore(const Path& file) {
  const auto found = disk_.snapshots.find(file);
  if (found == disk_.snapshots.end()) return fail(Code::not_found, fmt::format("there is no file {}", file.string()));
  disk_.synced_state = disk_.state = state_ = found->second;
  visible_ = std::max(visible_, state_.applied.index);
  history_.restored(disk_.node, state_);
  return {};
}

}  // namespace cc::consensus::simulation
