#include "store/consensus/storage/log_files.h"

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
#include "base/system/descriptor.h"
#include "store/consensus/storage/disk_errors.h"
#include "store/consensus/storage/errors.h"

namespace cc::consensus {
namespace {

// Runs `work` on another thread, and passes its result to `done`.
template <typename Work, typename Done>
void run_for_result(LogFiles& files, Work work, Done done) {
  const auto result = std::make_shared<std::optional<decltype(work())>>();
  files.run([result, work = std::move(work)]() mutable { result->emplace(work()); },
            [result, done = std::move(done)]() mutable { done(std::move(**result)); });
}

}  // namespace

Result<> LogFiles::explained(Result<> how, const Phrase& doing) const {
  if (how) return how;
  return fail(errors::RaftLogWriteFailed{.operation = doing, .folder = folder_.path().string(), .cause = how.error()});
}

Result<> LogFiles::bootstrap(const Members& members) {
  CHECK(next_ == 1, next_);
  TRY(const auto vote, read_vote(folder_.path()));
  // Term 1 without a vote is left by a crash in this function.
  if (vote && (vote->term > 1 || vote->member != 0))
    return damaged_log(errors::RaftVoteWithoutLog{.folder = folder_.path().string()});
  TRYV(store(1, 0));
  const std::string list = members.encode();
  return explained(write_first_segment(folder_.path(), {.term = 1, .kind = EntryKind::members, .bytes = list}),
                   errors::RaftMakeLog{});
}

Result<LogFiles::Loaded> LogFiles::load() {
  TRY(const auto vote, read_vote(folder_.path()));
  TRY(const auto record, read_snapshot_record(folder_.path()));
  SnapshotRecord snapshot = record.value_or(SnapshotRecord{});
  TRY(StoredEntries log, load_segments(folder_.path(), snapshot.point));
  next_ = log.first + log.entries.size();
  // Without it the node could vote twice in a term.
  if (!vote && next_ > 1) return damaged_log(errors::RaftLogLacksVote{.folder = folder_.path().string()});
  if (vote) TRYV(store(vote->term, vote->member));  // after a failed write, it may be in the page cache only
  return Loaded{.stored = {.term = vote ? vote->term : 0,
                           .vote = vote ? vote->member : 0,
                           .snapshot = std::move(snapshot.point),
                           .first = log.first,
                           .entries = std::move(log.entries)},
                .reference = std::move(snapshot.reference)};
}

Result<> LogFiles::store(Term term, MemberId vote) {
  return explained(write_vote(folder_.path(), {.term = term, .member = vote}), errors::RaftWriteVote{});
}

void LogFiles::append(std::vector<Entry> entries) {
  CHECK(!writing() && !entries.empty(), entries_.size(), entries.size());
  CHECK(!putting() || keep_ > 0);
  entries_ = std::move(entries);
  began_ = std::chrono::steady_clock::now();
  advance();
}

void LogFiles::truncate(Index from) {
  CHECK(!writing() && from <= next_, from, next_);
  next_ = from;
  truncates_ = true;
}

void LogFiles::put_snapshot(const SnapshotPoint& point, std::string reference, unsigned keep) {
  CHECK(!putting() && (keep > 0 || !writing()), point.index, keep);
  snapshot_ = {.point = point, .reference = std::move(reference)};
  keep_ = keep;
  snapshot_waits_ = true;
  advance();
}

void LogFiles::close() {
  closing_ = true;
  advance();
}

void LogFiles::check() {
  if (files_closed_ && disk_.idle() && !std::exchange(close_reported_, true)) owner().storage_closed();
}

Result<> LogFiles::probe() const {
  static constexpr std::array<char, 512> kZeros{};
  const Path path = folder_.path() / "probe";
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (file.get() < 0) return disk_failure(errors::RaftFileOpen{}, path, errno);
  if (::pwrite(file.get(), kZeros.data(), kZeros.size(), 0) < 0 || ::fdatasync(file.get()) != 0)
    return disk_failure(errors::RaftFileWrite{}, path, errno);
  return {};
}

void LogFiles::run(std::move_only_function<void()> work, std::move_only_function<void()> done) {
  disk_.run(std::move(work), [this, done = std::move(done)]() mutable {
    done();
    advance();
  });
}

// Starts what can run now. Called after each request and each completion.
void LogFiles::advance() {
  if (open_is_busy_) return;
  if (closing_) {
    if (!disk_.idle()) return;
    if (open_) return close_open_segment();
    if (spare_) static_cast<void>(std::exchange(spare_, std::nullopt).value().close());  // or the next start does it
    files_closed_ = true;
    boost::asio::post(io_, [] {});  // one more turn of the loop, which calls check()
    return;
  }
  if (snapshot_waits_) {
    if (open_) return close_open_segment();  // only closed segments can be removed
    write_snapshot();
  }
  if (!writing()) return;
  if (failure_) {
    open_is_busy_ = true;
    return run([] {}, [this] { end_append(fail(*failure_)); });
  }
  if (truncates_ || (open_ && !open_->has_room_for(entries_))) return close_open_segment();
  if (!open_) {
    open_ = std::exchange(spare_, std::nullopt);
    allocate_spare();
  }
  if (open_) write_entries();
}

// Also carries out truncate().
void LogFiles::close_open_segment() {
  open_is_busy_ = true;
  auto close = [&folder = folder_.path(), segment = std::exchange(open_, std::nullopt),
                truncates = std::exchange(truncates_, false), from = next_]() mutable -> Result<> {
    if (segment) TRYV(std::move(*segment).close());
    return truncates ? truncate_segments(folder, from) : Result<>();
  };
  run_for_result(*this, std::move(close), [this](Result<> how) {
    open_is_busy_ = false;
    if (!how) failure_ = std::move(how).error();
  });
}

void LogFiles::allocate_spare() {
  if (std::exchange(allocating_, true)) return;
  run_for_result(
      *this, [&folder = folder_.path(), number = ++allocated_] { return OpenSegment::allocate(folder, number); },
      [this](Result<OpenSegment> segment) {
        allocating_ = false;
        if (segment) {
          spare_ = *std::move(segment);
        } else if (writing() && !open_) {  // otherwise it is tried again when it is needed
          failure_ = std::move(segment).error();
        }
      });
}

void LogFiles::write_entries() {
  open_is_busy_ = true;
  disk_.write(open_->stage(next_, entries_), [this](int error) {
    if (error == 0) {
      open_->written();
      next_ += entries_.size();
    } else {
      failure_ = Error{Code::unavailable, std::system_category().message(error)};
    }
    end_append(failure_ ? fail(*failure_) : Result<>());
    advance();
  });
}

void LogFiles::end_append(Result<> how) {
  open_is_busy_ = false;
  entries_.clear();
  owner().appended(explained(std::move(how), errors::RaftWriteLog{}), std::chrono::steady_clock::now() - began_);
}

// Appends continue meanwhile, unless the snapshot replaces the log.
void LogFiles::write_snapshot() {
  snapshot_waits_ = false;
  auto write = [this, failure = failure_]() -> Result<> {
    if (failure) return fail(*failure);
    TRYV(write_snapshot_record(folder_.path(), *snapshot_));
    if (keep_ == 0) return truncate_segments(folder_.path(), 0);
    const Index after = snapshot_->point.index + 1;
    return remove_segments_before(folder_.path(), after - std::min<Index>(keep_, after));
  };
  run_for_result(*this, std::move(write), [this](Result<> how) {
    if (keep_ == 0) next_ = snapshot_->point.index + 1;
    snapshot_.reset();
    owner().snapshot_put(explained(std::move(how), errors::RaftWriteSnapshot{}));
  });
}

}  // namespace cc::consensus
