#include "store/consensus/storage/metadata_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/system/unique_fd.h"
#include "store/consensus/storage/disk_errors.h"
#include "store/consensus/storage/errors.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kVoteFile = "vote", kSnapshotFile = "snapshot";

// Both files: the CRC-32 of the rest (4 bytes), numbers (8 each), bytes.
struct Metadata {
  std::vector<std::uint64_t> numbers;
  std::string bytes;
};

std::string encode_metadata(const Metadata& metadata) {
  std::string file(4 + 8 * metadata.numbers.size(), '\0');
  for (std::size_t i = 0; i < metadata.numbers.size(); ++i)
    put_little_endian(file.data() + 4 + 8 * i, metadata.numbers[i]);
  file += metadata.bytes;
  put_little_endian(file.data(), crc32(std::string_view(file).substr(4)));
  return file;
}

Result<std::optional<Metadata>> read_metadata(const Path& path, std::size_t numbers) {
  const auto file = read_file(path);
  if (!file && file.error().code == Code::not_found) return std::nullopt;
  if (!file) return fail(file.error());
  const std::string_view bytes = *file;
  if (bytes.size() < 4 + 8 * numbers || get_little_endian<std::uint32_t>(bytes) != crc32(bytes.substr(4)))
    return corrupt_log_error(errors::RaftFileCorrupt{.file = path.string()});
  Metadata metadata{.bytes = std::string(bytes.substr(4 + 8 * numbers))};
  for (std::size_t i = 0; i < numbers; ++i)
    metadata.numbers.push_back(get_little_endian<std::uint64_t>(bytes.substr(4 + 8 * i)));
  return metadata;
}

}  // namespace

Result<std::optional<Vote>> read_vote(const Path& directory) {
  TRY(const auto file, read_metadata(directory / kVoteFile, 2));
  if (!file) return std::nullopt;
  return Vote{.term = file->numbers[0], .voted_for = file->numbers[1]};
}

// Overwriting in place is crash-safe because the file is smaller than a sector, which a disk writes atomically.
Result<> write_vote(const Path& directory, const Vote& vote) {
  const Path path = directory / kVoteFile;
  const std::string content = encode_metadata({.numbers = {vote.term, vote.voted_for}});
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_DSYNC | O_CLOEXEC));
  if (file.get() < 0)
    return errno == ENOENT ? write_file(path, content, 0600) : disk_error(errors::RaftFileOpen{}, path, errno);
  const ssize_t bytes_written = ::pwrite(file.get(), content.data(), content.size(), 0);
  if (bytes_written != std::ssize(content))
    return disk_error(errors::RaftFileWrite{}, path, bytes_written < 0 ? errno : EIO);
  return {};
}

Result<std::optional<SnapshotRecord>> read_snapshot_record(const Path& directory) {
  TRY(const auto file, read_metadata(directory / kSnapshotFile, 4));
  if (!file) return std::nullopt;
  const std::string list = file->bytes.substr(0, file->numbers[3]);
  TRY(MemberList members, MemberList::decode(list));
  return SnapshotRecord{.metadata = {.index = file->numbers[0],
                                     .term = file->numbers[1],
                                     .members = std::move(members),
                                     .membership_log_index = file->numbers[2]},
                        .encoded_reference = file->bytes.substr(list.size())};
}

Result<> write_snapshot_record(const Path& directory, const SnapshotRecord& record) {
  const SnapshotMetadata& snapshot = record.metadata;
  const std::string list = snapshot.members.encode();
  const Metadata metadata{{snapshot.index, snapshot.term, snapshot.membership_log_index, list.size()},
                          list + record.encoded_reference};
  return write_file(directory / kSnapshotFile, encode_metadata(metadata), 0600);
}

}  // namespace cc::consensus
