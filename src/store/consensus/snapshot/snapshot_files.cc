#include "store/consensus/snapshot/snapshot_files.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "store/consensus/errors.h"
#include "store/consensus/logger.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kUnfinished = ".unfinished";
constexpr auto kFirstDelay = std::chrono::seconds(10);
constexpr auto kLongestDelay = std::chrono::seconds(600);

}  // namespace

SnapshotFiles::SnapshotFiles(const Path& log_folder, std::uint64_t min_free_disk, std::stop_token stop)
    : folder_(log_folder / "snapshots"), min_free_disk_(min_free_disk), stop_(std::move(stop)), delay_(kFirstDelay) {}

Path SnapshotFiles::file(Index index) const {
  return folder_ / fmt::format("{:020}", index);
}

Result<> SnapshotFiles::prepare() const {
  TRYV(make_directories(folder_, 0700));
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder_, error), end; !error && at != end; at.increment(error)) {
    std::error_code ignored;
    if (at->path().extension() == kUnfinished) std::filesystem::remove(at->path(), ignored);
  }
  return {};
}

bool SnapshotFiles::may_begin(std::uint64_t bytes) {
  if (std::chrono::steady_clock::now() < not_before_) return false;
  if (bytes == 0) return true;
  const auto room = check_free_space(bytes);
  if (!room) failed(room.error());
  return room.has_value();
}

Result<> SnapshotFiles::check_free_space(std::uint64_t bytes) const {
  const auto room = free_space(folder_);
  if (!room || *room >= bytes + min_free_disk_) return {};
  return fail(
      errors::NoRoomForSnapshot{.free = format_size(*room), .folder = folder_.string(), .needed = format_size(bytes)});
}

Result<SnapshotReference> SnapshotFiles::write(StateMachine::Snapshot& snapshot) const {
  const Path done = file(snapshot.applied().index);
  const Path beside = done.string() + std::string(kUnfinished);
  const auto write_it = [&]() -> Result<SnapshotReference> {
    std::error_code error;
    std::filesystem::remove(beside, error);
    TRYV(snapshot.write(beside));
    TRYV(sync_file(beside));
    SnapshotReference reference{.applied = snapshot.applied()};
    Sha256 hash;
    TRYV(read_chunks(
        beside,
        [&](std::string_view piece) {
          hash.add(piece);
          reference.bytes += piece.size();
        },
        stop_));
    reference.sha256 = hash.finish();
    TRYV(move_file(beside, done));
    return reference;
  };
  auto written = write_it();
  std::error_code ignored;
  if (!written) std::filesystem::remove(beside, ignored);
  return written;
}

void SnapshotFiles::failed(const Error& why) {
  not_before_ = std::chrono::steady_clock::now() + delay_;
  log.warn("cannot take a snapshot; will retry, and the log grows until then",
           {{"error", why}, {"after_s", delay_.count()}});
  delay_ = std::min<std::chrono::seconds>(2 * delay_, kLongestDelay);
}

void SnapshotFiles::done(const SnapshotReference& reference) {
  delay_ = kFirstDelay;
  const Path newest = file(reference);
  const Path before = file(std::exchange(last_, reference.applied.index));
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder_, error), end; !error && at != end; at.increment(error)) {
    std::error_code ignored;
    if (at->path().has_extension()) continue;  // the file is being fetched or written
    const bool needed = !reference.in_place && (at->path() == newest || at->path() == before);
    if (!needed) std::filesystem::remove(at->path(), ignored);
  }
}

Path SnapshotFiles::file_to_fetch() {
  return folder_ / fmt::format("fetched.{}{}", ++fetches_, kUnfinished);
}

Result<> SnapshotFiles::keep_fetched(const Path& fetched, const SnapshotReference& reference) {
  return move_file(fetched, file(reference));
}

void SnapshotFiles::remove_fetched(const Path& fetched) {
  std::error_code ignored;
  std::filesystem::remove(fetched, ignored);
}

Result<> SnapshotFiles::verify(const Path& path, const SnapshotReference& reference) const {
  Sha256 hash;
  std::uint64_t bytes = 0;
  auto read = read_chunks(
      path,
      [&](std::string_view piece) {
        hash.add(piece);
        bytes += piece.size();
      },
      stop_);
  if (!read && read.error().code != Code::not_found) return read;
  if (read && bytes == reference.bytes && hash.finish() == reference.sha256) return {};
  return read ? fail(errors::SnapshotDamaged{.file = path.string()})
              : fail(errors::SnapshotMissing{.file = path.string()});
}

std::uint64_t SnapshotFiles::bytes_on_disk() const noexcept {
  return directory_size(folder_);
}

}  // namespace cc::consensus
