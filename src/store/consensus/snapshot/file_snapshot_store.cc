#include "store/consensus/snapshot/file_snapshot_store.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "store/consensus/errors.h"
#include "store/consensus/logger.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kUnfinishedSuffix = ".unfinished";
constexpr auto kMinSnapshotBackoff = std::chrono::seconds(10);
constexpr auto kMaxSnapshotBackoff = std::chrono::seconds(600);

}  // namespace

FileSnapshotStore::FileSnapshotStore(const Path& log_directory, std::uint64_t min_free_bytes, std::stop_token stop)
    : directory_(log_directory / "snapshots"),
      min_free_bytes_(min_free_bytes),
      stop_(std::move(stop)),
      backoff_(kMinSnapshotBackoff) {}

Path FileSnapshotStore::file_path(Index index) const {
  return directory_ / fmt::format("{:020}", index);
}

Result<> FileSnapshotStore::initialize() const {
  TRYV(make_directories(directory_, 0700));
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory_, error), end; !error && it != end; it.increment(error)) {
    std::error_code ignored;
    if (it->path().extension() == kUnfinishedSuffix) std::filesystem::remove(it->path(), ignored);
  }
  return {};
}

bool FileSnapshotStore::can_start_snapshot(std::uint64_t size_bytes) {
  if (std::chrono::steady_clock::now() < retry_at_) return false;
  if (size_bytes == 0) return true;
  const auto has_space = check_free_space(size_bytes);
  if (!has_space) on_snapshot_failed(has_space.error());
  return has_space.has_value();
}

Result<> FileSnapshotStore::check_free_space(std::uint64_t required_bytes) const {
  const auto free_bytes = free_disk_bytes(directory_);
  if (!free_bytes || *free_bytes >= required_bytes + min_free_bytes_) return {};
  return fail(errors::NoSpaceForSnapshot{.free = format_byte_size(*free_bytes),
                                         .directory = directory_.string(),
                                         .needed = format_byte_size(required_bytes)});
}

// The file is synced before it gets its final name, so a crash cannot leave a partial snapshot under that name.
Result<SnapshotReference> FileSnapshotStore::write(StateMachine::Snapshot& snapshot) const {
  const Path final_path = file_path(snapshot.last_applied().index);
  const Path temp_path = final_path.string() + std::string(kUnfinishedSuffix);
  const auto write_and_hash = [&]() -> Result<SnapshotReference> {
    std::error_code error;
    std::filesystem::remove(temp_path, error);
    TRYV(snapshot.write(temp_path));
    TRYV(sync_file(temp_path));
    SnapshotReference reference{.last_applied = snapshot.last_applied()};
    Sha256 hash;
    TRYV(read_file_in_chunks(
        temp_path,
        [&](std::string_view chunk) {
          hash.update(chunk);
          reference.size_bytes += chunk.size();
        },
        stop_));
    reference.sha256 = hash.finish();
    TRYV(move_file(temp_path, final_path));
    return reference;
  };
  auto written = write_and_hash();
  std::error_code ignored;
  if (!written) std::filesystem::remove(temp_path, ignored);
  return written;
}

void FileSnapshotStore::on_snapshot_failed(const Error& error) {
  retry_at_ = std::chrono::steady_clock::now() + backoff_;
  kLog.warn("cannot take a snapshot; will retry, and the log grows until then",
            {{"error", error}, {"after_s", backoff_.count()}});
  backoff_ = std::min<std::chrono::seconds>(2 * backoff_, kMaxSnapshotBackoff);
}

void FileSnapshotStore::on_committed(const SnapshotReference& reference) {
  backoff_ = kMinSnapshotBackoff;
  const Path latest = file_path(reference);
  const Path before = file_path(std::exchange(latest_index_, reference.last_applied.index));
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory_, error), end; !error && it != end; it.increment(error)) {
    std::error_code ignored;
    if (it->path().has_extension()) continue;  // the file is being fetched or written
    const bool needed = !reference.uses_live_state_file && (it->path() == latest || it->path() == before);
    if (!needed) std::filesystem::remove(it->path(), ignored);
  }
}

Path FileSnapshotStore::make_download_path() {
  return directory_ / fmt::format("fetched.{}{}", ++fetch_count_, kUnfinishedSuffix);
}

Result<> FileSnapshotStore::commit_download(const Path& download_path, const SnapshotReference& reference) {
  return move_file(download_path, file_path(reference));
}

void FileSnapshotStore::remove_download(const Path& download_path) {
  std::error_code ignored;
  std::filesystem::remove(download_path, ignored);
}

Result<> FileSnapshotStore::verify(const Path& path, const SnapshotReference& reference) const {
  Sha256 hash;
  std::uint64_t bytes = 0;
  auto read = read_file_in_chunks(
      path,
      [&](std::string_view chunk) {
        hash.update(chunk);
        bytes += chunk.size();
      },
      stop_);
  if (!read && read.error().code != Code::not_found) return read;
  if (read && bytes == reference.size_bytes && hash.finish() == reference.sha256) return {};
  return read ? fail(errors::SnapshotCorrupt{.file = path.string()})
              : fail(errors::SnapshotMissing{.file = path.string()});
}

std::uint64_t FileSnapshotStore::bytes_on_disk() const noexcept {
  return directory_size_bytes(directory_);
}

}  // namespace cc::consensus
