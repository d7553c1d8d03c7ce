#include "store/consensus/storage/file_log_storage.h"

#include <fcntl.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <utility>

#include <boost/asio/post.hpp>

#include "base/check.h"
#include "base/system/unique_fd.h"
#include "store/consensus/storage/disk_errors.h"
#include "store/consensus/storage/errors.h"

namespace cc::consensus {
namespace {

// Runs `work` on another thread, and passes its result to `on_done`.
template <typename Work, typename Done>
void run_for_result(FileLogStorage& files, Work work, Done on_done) {
  const auto result = std::make_shared<std::optional<decltype(work())>>();
  files.run_in_background([result, work = std::move(work)]() mutable { result->emplace(work()); },
                          [result, on_done = std::move(on_done)]() mutable { on_done(std::move(**result)); });
}

}  // namespace

Result<> FileLogStorage::add_error_context(Result<> result, const LocalizedMessage& operation) const {
  if (result) return result;
  return fail(errors::RaftLogWriteFailed{
      .operation = operation, .directory = directory_.path().string(), .cause = result.error()});
}

Result<> FileLogStorage::bootstrap(const MemberList& members) {
  CHECK(next_index_ == 1, next_index_);
  TRY(const auto vote, read_vote(directory_.path()));
  // Term 1 without a vote is left by a crash in this function.
  if (vote && (vote->term > 1 || vote->voted_for != 0))
    return corrupt_log_error(errors::RaftVoteWithoutLog{.directory = directory_.path().string()});
  TRYV(save_vote(1, 0));
  const std::string list = members.encode();
  return add_error_context(
      write_first_segment(directory_.path(), {.term = 1, .kind = EntryKind::membership, .bytes = list}),
      errors::RaftMakeLog{});
}

Result<FileLogStorage::LoadResult> FileLogStorage::load() {
  TRY(const auto vote, read_vote(directory_.path()));
  TRY(const auto record, read_snapshot_record(directory_.path()));
  SnapshotRecord snapshot = record.value_or(SnapshotRecord{});
  TRY(StoredEntries log, load_segments(directory_.path(), snapshot.metadata));
  next_index_ = log.first_index + log.entries.size();
  // Without the vote file, the node could vote twice in a term.
  if (!vote && next_index_ > 1)
    return corrupt_log_error(errors::RaftLogMissingVote{.directory = directory_.path().string()});
  if (vote) TRYV(save_vote(vote->term, vote->voted_for));  // after a failed write, it may be in the page cache only
  return LoadResult{.state = {.term = vote ? vote->term : 0,
                              .voted_for = vote ? vote->voted_for : 0,
                              .snapshot = std::move(snapshot.metadata),
                              .first_index = log.first_index,
                              .entries = std::move(log.entries)},
                    .encoded_snapshot_reference = std::move(snapshot.encoded_reference)};
}

Result<> FileLogStorage::save_vote(Term term, MemberId voted_for) {
  return add_error_context(write_vote(directory_.path(), {.term = term, .voted_for = voted_for}),
                           errors::RaftWriteVote{});
}

void FileLogStorage::append(std::vector<Entry> entries) {
  CHECK(!is_appending() && !entries.empty(), pending_entries_.size(), entries.size());
  CHECK(!is_saving_snapshot() || trailing_entries_ > 0);
  pending_entries_ = std::move(entries);
  append_started_at_ = std::chrono::steady_clock::now();
  start_pending_work();
}

void FileLogStorage::truncate(Index from_index) {
  CHECK(!is_appending() && from_index <= next_index_, from_index, next_index_);
  next_index_ = from_index;
  truncate_pending_ = true;
}

void FileLogStorage::save_snapshot(const SnapshotMetadata& metadata, std::string encoded_reference,
                                   unsigned trailing_entries) {
  CHECK(!is_saving_snapshot() && (trailing_entries > 0 || !is_appending()), metadata.index, trailing_entries);
  snapshot_ = {.metadata = metadata, .encoded_reference = std::move(encoded_reference)};
  trailing_entries_ = trailing_entries;
  snapshot_pending_ = true;
  start_pending_work();
}

void FileLogStorage::close() {
  closing_ = true;
  start_pending_work();
}

void FileLogStorage::poll() {
  if (files_closed_ && disk_.is_idle() && !std::exchange(close_reported_, true)) delegate().on_storage_closed();
}

Result<> FileLogStorage::probe_disk() const {
  static constexpr std::array<char, 512> kZeros{};
  const Path path = directory_.path() / "probe";
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (file.get() < 0) return disk_error(errors::RaftFileOpen{}, path, errno);
  if (::pwrite(file.get(), kZeros.data(), kZeros.size(), 0) < 0 || ::fdatasync(file.get()) != 0)
    return disk_error(errors::RaftFileWrite{}, path, errno);
  return {};
}

void FileLogStorage::run_in_background(std::move_only_function<void()> work, std::move_only_function<void()> on_done) {
  disk_.run_in_background(std::move(work), [this, on_done = std::move(on_done)]() mutable {
    on_done();
    start_pending_work();
  });
}

// Starts what can run now. Called after each request and each completion.
void FileLogStorage::start_pending_work() {
  if (segment_busy_) return;
  if (closing_) {
    if (!disk_.is_idle()) return;
    if (open_segment_) return close_open_segment();
    if (spare_segment_)
      static_cast<void>(std::exchange(spare_segment_, std::nullopt).value().close());  // or the next start does it
    files_closed_ = true;
    boost::asio::post(io_, [] {});  // one more turn of the loop, which calls poll()
    return;
  }
  if (snapshot_pending_) {
    if (open_segment_) return close_open_segment();  // only closed segments can be removed
    write_snapshot();
  }
  if (!is_appending()) return;
  if (failure_) {
    segment_busy_ = true;
    return run_in_background([] {}, [this] { finish_append(fail(*failure_)); });
  }
  if (truncate_pending_ || (open_segment_ && !open_segment_->has_capacity_for(pending_entries_)))
    return close_open_segment();
  if (!open_segment_) {
    open_segment_ = std::exchange(spare_segment_, std::nullopt);
    allocate_spare_segment();
  }
  if (open_segment_) write_entries();
}

// Also performs a pending truncate().
void FileLogStorage::close_open_segment() {
  segment_busy_ = true;
  auto close = [&directory = directory_.path(), segment = std::exchange(open_segment_, std::nullopt),
                truncates = std::exchange(truncate_pending_, false), from = next_index_]() mutable -> Result<> {
    if (segment) TRYV(std::move(*segment).close());
    return truncates ? truncate_segments(directory, from) : Result<>();
  };
  run_for_result(*this, std::move(close), [this](Result<> result) {
    segment_busy_ = false;
    if (!result) failure_ = std::move(result).error();
  });
}

void FileLogStorage::allocate_spare_segment() {
  if (std::exchange(allocating_, true)) return;
  run_for_result(
      *this,
      [&directory = directory_.path(), number = ++last_segment_number_] {
        return OpenSegment::allocate(directory, number);
      },
      [this](Result<OpenSegment> segment) {
        allocating_ = false;
        if (segment) {
          spare_segment_ = *std::move(segment);
        } else if (is_appending() && !open_segment_) {  // otherwise it is tried again when it is needed
          failure_ = std::move(segment).error();
        }
      });
}

void FileLogStorage::write_entries() {
  segment_busy_ = true;
  disk_.write(open_segment_->stage_entries(next_index_, pending_entries_), [this](int error) {
    if (error == 0) {
      open_segment_->commit_staged();
      next_index_ += pending_entries_.size();
    } else {
      failure_ = Error{Code::unavailable, std::system_category().message(error)};
    }
    finish_append(failure_ ? fail(*failure_) : Result<>());
    start_pending_work();
  });
}

void FileLogStorage::finish_append(Result<> result) {
  segment_busy_ = false;
  pending_entries_.clear();
  delegate().on_appended(add_error_context(std::move(result), errors::RaftWriteLog{}),
                         std::chrono::steady_clock::now() - append_started_at_);
}

// The snapshot record is made durable before any segment is removed, so a crash in between loses nothing. Appends
// continue meanwhile, unless the snapshot replaces the log.
void FileLogStorage::write_snapshot() {
  snapshot_pending_ = false;
  auto write = [this, failure = failure_]() -> Result<> {
    if (failure) return fail(*failure);
    TRYV(write_snapshot_record(directory_.path(), *snapshot_));
    if (trailing_entries_ == 0) return truncate_segments(directory_.path(), 0);
    const Index after = snapshot_->metadata.index + 1;
    return remove_segments_before(directory_.path(), after - std::min<Index>(trailing_entries_, after));
  };
  run_for_result(*this, std::move(write), [this](Result<> result) {
    if (trailing_entries_ == 0) next_index_ = snapshot_->metadata.index + 1;
    snapshot_.reset();
    delegate().on_snapshot_saved(add_error_context(std::move(result), errors::RaftWriteSnapshot{}));
  });
}

}  // namespace cc::consensus
