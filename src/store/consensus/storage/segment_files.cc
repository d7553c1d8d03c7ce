#include "store/consensus/storage/segment_files.h"

#include <fcntl.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iterator>
#include <new>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "store/consensus/logger.h"
#include "store/consensus/storage/disk_errors.h"
#include "store/consensus/storage/errors.h"
#include "store/consensus/storage/segment_format.h"

namespace cc::consensus {
namespace {

constexpr std::size_t kBlockBytes = 4096;  // a multiple of the sector size of all usual disks
constexpr std::size_t kDefaultBufferBytes = 1u << 20;

std::size_t round_up_to_block(std::size_t size) {
  return (size + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

struct ClosedSegment {
  Index first = 0, last = 0;
  Path path(const Path& directory) const { return directory / fmt::format("{:016}-{:016}", first, last); }
};

struct SegmentList {
  std::vector<ClosedSegment> closed;  // oldest first
  std::vector<Path> open;
};

Result<SegmentList> list_segments(const Path& directory) {
  SegmentList found;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    unsigned long long first = 0;
    unsigned long long last = 0;
    if (name.starts_with("open-")) {
      found.open.push_back(it->path());
    } else if (std::sscanf(name.c_str(), "%llu-%llu", &first, &last) == 2 && first <= last &&
               ClosedSegment{first, last}.path(directory) == it->path()) {
      found.closed.push_back({first, last});
    }
  }
  if (error) return disk_error(errors::RaftFileRead{}, directory, error.value());
  std::ranges::sort(found.closed, {}, &ClosedSegment::first);
  return found;
}

Result<> remove_segment(const Path& path) {
  if (::unlink(path.c_str()) != 0) return disk_error(errors::RaftFileRemove{}, path, errno);
  return {};
}

// The sync covers entries from a process that was killed while writing them. The trailing zeros are cut off only after
// the rename: in a short open segment, a corrupt header would look like a torn write, whereas a closed segment's
// trailing bytes are ignored.
Result<> close_segment(const Path& path, int fd, std::size_t end, const ClosedSegment& range) {
  const Path closed = range.path(path.parent_path());
  if (::fdatasync(fd) != 0) return disk_error(errors::RaftFileClose{}, path, errno);
  TRYV(move_file(path, closed));
  if (::ftruncate(fd, static_cast<off_t>(end)) != 0) return disk_error(errors::RaftFileClose{}, closed, errno);
  return {};
}

}  // namespace

// fallocate() would leave blocks that are marked as unwritten. The first write to each also changes metadata of the
// file system, which takes longer than the write itself and is never asynchronous. PostgreSQL writes zeros, too.
Result<OpenSegment> OpenSegment::allocate(const Path& directory, unsigned segment_number) {
  const Path path = directory / fmt::format("open-{}", segment_number);
  OpenSegment segment(path, UniqueFd(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)));
  const int fd = segment.file_.get();
  if (fd < 0) return disk_error(errors::RaftFileCreate{}, path, errno);
  ::fcntl(fd, F_SETFL, O_DIRECT);  // without support by the file system, writes go through the page cache
  segment.resize_buffer(kDefaultBufferBytes);
  const auto fill = [&]() -> Result<> {
    for (std::size_t size = 0; size < kSegmentBytes;) {
      const std::size_t chunk_size = std::min(kDefaultBufferBytes, kSegmentBytes - size);
      const ssize_t bytes_written = ::pwrite(fd, segment.buffer_.get(), chunk_size, static_cast<off_t>(size));
      if (bytes_written < 0 && errno != EINTR) return disk_error(errors::RaftFileAllocate{}, path, errno);
      if (bytes_written > 0) size += static_cast<std::size_t>(bytes_written);
    }
    if (::fdatasync(fd) != 0) return disk_error(errors::RaftFileAllocate{}, path, errno);
    return sync_directory(directory);
  };
  if (auto filled = fill(); !filled) {
    ::unlink(path.c_str());
    return fail(std::move(filled).error());
  }
  return segment;
}

// Keeps the first block. The rest is zero.
void OpenSegment::resize_buffer(std::size_t size) {
  std::unique_ptr<char, FreeDeleter> resized(static_cast<char*>(std::aligned_alloc(kBlockBytes, size)));
  if (!resized) throw std::bad_alloc();
  std::memset(resized.get(), 0, size);
  if (buffer_) std::memcpy(resized.get(), buffer_.get(), kBlockBytes);
  buffer_ = std::move(resized);
  buffer_size_ = size;
}

bool OpenSegment::has_capacity_for(std::span<const Entry> entries) const {
  return entry_count_ == 0 || end_offset_ + encoded_batch_size(entries) <= kSegmentBytes;
}

// The write starts at a block boundary, so it can cover acknowledged entries again. Tearing cannot harm them, because
// their bytes are unchanged and sectors are written atomically.
BlockWrite OpenSegment::stage_entries(Index first_index, std::span<const Entry> entries) {
  const std::string header = entry_count_ == 0 ? encode_segment_header(first_index) : "";
  if (entry_count_ == 0) first_index_ = first_index;
  staged_entry_count_ = entries.size();
  staged_end_offset_ = end_offset_ + header.size() + encoded_batch_size(entries);
  const std::size_t offset = end_offset_ / kBlockBytes * kBlockBytes;
  const std::size_t size = round_up_to_block(staged_end_offset_) - offset;
  if (size > buffer_size_) resize_buffer(size);
  encode_batch(entries, std::ranges::copy(header, buffer_.get() + (end_offset_ - offset)).out);
  std::fill(buffer_.get() + (staged_end_offset_ - offset), buffer_.get() + size, '\0');
  return {.fd = file_.get(), .bytes = {buffer_.get(), size}, .offset = offset};
}

void OpenSegment::commit_staged() {
  const std::size_t last_block =
      staged_end_offset_ / kBlockBytes * kBlockBytes - end_offset_ / kBlockBytes * kBlockBytes;
  std::memmove(buffer_.get(), buffer_.get() + last_block, staged_end_offset_ % kBlockBytes);
  entry_count_ += staged_entry_count_;
  end_offset_ = staged_end_offset_;
}

Result<> OpenSegment::close() && {
  if (entry_count_ == 0) return remove_segment(path_);
  return close_segment(path_, file_.get(), end_offset_, {first_index_, first_index_ + entry_count_ - 1});
}

Result<bool> close_open_segments(const Path& directory) {
  TRY(const SegmentList list, list_segments(directory));
  std::optional<Path> used;
  SegmentContent content;
  for (const Path& path : list.open) {
    TRY(std::string bytes, read_file(path));
    SegmentContent decoded = decode_segment(std::move(bytes));
    if (decoded.entries.empty() && decoded.trailing_bytes == 0) continue;
    const bool follows =
        list.closed.empty() || decoded.entries.empty() || decoded.first_index == list.closed.back().last + 1;
    if (used || !follows) return corrupt_log_error(errors::RaftSegmentDoesNotContinue{.file = path.string()});
    if (decoded.corrupt)
      return corrupt_log_error(errors::RaftSegmentCorrupt{.file = path.string(), .offset = decoded.end_offset});
    used = path;
    content = std::move(decoded);
  }
  if (content.trailing_bytes != 0) {
    kLog.warn("dropped an unfinished write at the end of the log; nothing in it was acknowledged",
              {{"file", used->string()}, {"offset", content.end_offset}, {"bytes", content.trailing_bytes}});
  }
  for (const Path& path : list.open) {
    if (path != used || content.entries.empty()) TRYV(remove_segment(path));
  }
  if (content.entries.empty()) {
    TRYV(sync_directory(directory));
    return !list.closed.empty();
  }
  const UniqueFd file(::open(used->c_str(), O_WRONLY | O_CLOEXEC));
  if (file.get() < 0) return disk_error(errors::RaftFileOpen{}, *used, errno);
  TRYV(close_segment(*used, file.get(), content.end_offset,
                     {content.first_index, content.first_index + content.entries.size() - 1}));
  return true;
}

Result<StoredEntries> load_segments(const Path& directory, const SnapshotMetadata& snapshot) {
  TRY(const SegmentList list, list_segments(directory));
  StoredEntries none{.first_index = snapshot.index + 1};
  if (list.closed.empty()) return none;
  // Old segments are removed without a sync after each, so a crash can leave gaps between them.
  auto begin = std::prev(list.closed.end());
  while (begin != list.closed.begin() && std::prev(begin)->last + 1 == begin->first)
    --begin;
  if (begin->first > snapshot.index + 1) {
    const bool missing_start = begin == list.closed.begin();
    return missing_start ? corrupt_log_error(
                               errors::RaftLogMissingBeginning{.directory = directory.string(), .entry = begin->first})
                         : corrupt_log_error(
                               errors::RaftLogMissingSegment{.directory = directory.string(), .entry = begin->first});
  }
  StoredEntries stored{.first_index = begin->first};
  for (const ClosedSegment& segment : std::ranges::subrange(begin, list.closed.end())) {
    TRY(std::string bytes, read_file(segment.path(directory)));
    SegmentContent content = decode_segment(std::move(bytes));
    const std::size_t count = segment.last - segment.first + 1;
    if (content.first_index != segment.first || content.entries.size() < count)
      return corrupt_log_error(
          errors::RaftSegmentCorrupt{.file = segment.path(directory).string(), .offset = content.end_offset});
    content.entries.resize(count);
    std::ranges::move(content.entries, std::back_inserter(stored.entries));
  }
  // Raft, section 7: a log that does not have the last entry of the snapshot is discarded as a whole.
  const bool continues_snapshot = stored.first_index == snapshot.index + 1 ||
                                  (snapshot.index <= list.closed.back().last &&
                                   stored.entries[snapshot.index - stored.first_index].term == snapshot.term);
  TRYV(remove_segments_before(directory, stored.first_index));
  if (continues_snapshot) return stored;
  TRYV(truncate_segments(directory, 0));
  return none;
}

Result<> write_first_segment(const Path& directory, const Entry& entry) {
  std::string batch(encoded_batch_size({&entry, 1}), '\0');
  encode_batch({&entry, 1}, batch.data());
  return write_file(ClosedSegment{1, 1}.path(directory), encode_segment_header(1) + batch, 0600);
}

Result<> truncate_segments(const Path& directory, Index from_index) {
  TRY(const SegmentList list, list_segments(directory));
  for (const ClosedSegment& segment : list.closed | std::views::reverse) {
    if (segment.last < from_index) break;
    if (segment.first < from_index)
      return move_file(segment.path(directory), ClosedSegment{segment.first, from_index - 1}.path(directory));
    TRYV(remove_segment(segment.path(directory)));
    TRYV(sync_directory(directory));
  }
  return {};
}

Result<> remove_segments_before(const Path& directory, Index index) {
  TRY(const SegmentList list, list_segments(directory));
  for (const ClosedSegment& segment : list.closed) {
    if (segment.last < index) TRYV(remove_segment(segment.path(directory)));
  }
  return {};
}

}  // namespace cc::consensus
