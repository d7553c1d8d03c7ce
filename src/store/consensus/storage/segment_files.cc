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

constexpr std::size_t kBlock = 4096;  // a multiple of the sector size of all usual disks
constexpr std::size_t kUsualBuffer = 1u << 20;

std::size_t whole_blocks(std::size_t size) {
  return (size + kBlock - 1) / kBlock * kBlock;
}

struct ClosedSegment {
  Index first = 0, last = 0;
  Path in(const Path& folder) const { return folder / fmt::format("{:016}-{:016}", first, last); }
};

struct SegmentList {
  std::vector<ClosedSegment> closed;  // oldest first
  std::vector<Path> open;
};

Result<SegmentList> list_segments(const Path& folder) {
  SegmentList found;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    unsigned long long first = 0;
    unsigned long long last = 0;
    if (name.starts_with("open-")) {
      found.open.push_back(at->path());
    } else if (std::sscanf(name.c_str(), "%llu-%llu", &first, &last) == 2 && first <= last &&
               ClosedSegment{first, last}.in(folder) == at->path()) {
      found.closed.push_back({first, last});
    }
  }
  if (error) return disk_failure(errors::RaftFileRead{}, folder, error.value());
  std::ranges::sort(found.closed, {}, &ClosedSegment::first);
  return found;
}

Result<> remove_segment(const Path& path) {
  if (::unlink(path.c_str()) != 0) return disk_failure(errors::RaftFileRemove{}, path, errno);
  return {};
}

// The sync is for the entries of a process that was killed while it wrote them. The zeros are cut off last: in a short
// open segment, a damaged header looks like an interrupted write. In a closed one, bytes after its entries are ignored.
Result<> close_segment(const Path& path, int fd, std::size_t end, const ClosedSegment& as) {
  const Path closed = as.in(path.parent_path());
  if (::fdatasync(fd) != 0) return disk_failure(errors::RaftFileClose{}, path, errno);
  TRYV(move_file(path, closed));
  if (::ftruncate(fd, static_cast<off_t>(end)) != 0) return disk_failure(errors::RaftFileClose{}, closed, errno);
  return {};
}

}  // namespace

// fallocate() would leave blocks that are marked as unwritten. The first write to each also changes metadata of the
// file system, which takes longer than the write itself and is never asynchronous. PostgreSQL writes zeros, too.
Result<OpenSegment> OpenSegment::allocate(const Path& folder, unsigned number) {
  const Path path = folder / fmt::format("open-{}", number);
  OpenSegment segment(path, Descriptor(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)));
  const int fd = segment.file_.get();
  if (fd < 0) return disk_failure(errors::RaftFileCreate{}, path, errno);
  ::fcntl(fd, F_SETFL, O_DIRECT);  // without support by the file system, writes go through the page cache
  segment.resize_buffer(kUsualBuffer);
  const auto fill = [&]() -> Result<> {
    for (std::size_t size = 0; size < kSegmentSize;) {
      const std::size_t wanted = std::min(kUsualBuffer, kSegmentSize - size);
      const ssize_t put = ::pwrite(fd, segment.buffer_.get(), wanted, static_cast<off_t>(size));
      if (put < 0 && errno != EINTR) return disk_failure(errors::RaftFileAllocate{}, path, errno);
      if (put > 0) size += static_cast<std::size_t>(put);
    }
    if (::fdatasync(fd) != 0) return disk_failure(errors::RaftFileAllocate{}, path, errno);
    return sync_directory(folder);
  };
  if (auto filled = fill(); !filled) {
    ::unlink(path.c_str());
    return fail(std::move(filled).error());
  }
  return segment;
}

// Keeps the first block. The rest is zero.
void OpenSegment::resize_buffer(std::size_t size) {
  std::unique_ptr<char, Free> resized(static_cast<char*>(std::aligned_alloc(kBlock, size)));
  if (!resized) throw std::bad_alloc();
  std::memset(resized.get(), 0, size);
  if (buffer_) std::memcpy(resized.get(), buffer_.get(), kBlock);
  buffer_ = std::move(resized);
  buffer_size_ = size;
}

bool OpenSegment::has_room_for(std::span<const Entry> entries) const {
  return entries_ == 0 || end_ + batch_size(entries) <= kSegmentSize;
}

BlockWrite OpenSegment::stage(Index first, std::span<const Entry> entries) {
  const std::string header = entries_ == 0 ? segment_header(first) : "";
  if (entries_ == 0) first_ = first;
  staged_entries_ = entries.size();
  staged_end_ = end_ + header.size() + batch_size(entries);
  const std::size_t offset = end_ / kBlock * kBlock;
  const std::size_t size = whole_blocks(staged_end_) - offset;
  if (size > buffer_size_) resize_buffer(size);
  encode_batch(entries, std::ranges::copy(header, buffer_.get() + (end_ - offset)).out);
  std::fill(buffer_.get() + (staged_end_ - offset), buffer_.get() + size, '\0');
  return {.fd = file_.get(), .bytes = {buffer_.get(), size}, .offset = offset};
}

void OpenSegment::written() {
  const std::size_t last_block = staged_end_ / kBlock * kBlock - end_ / kBlock * kBlock;
  std::memmove(buffer_.get(), buffer_.get() + last_block, staged_end_ % kBlock);
  entries_ += staged_entries_;
  end_ = staged_end_;
}

Result<> OpenSegment::close() && {
  if (entries_ == 0) return remove_segment(path_);
  return close_segment(path_, file_.get(), end_, {first_, first_ + entries_ - 1});
}

Result<bool> close_open_segments(const Path& folder) {
  TRY(const SegmentList list, list_segments(folder));
  std::optional<Path> used;
  SegmentContent content;
  for (const Path& path : list.open) {
    TRY(std::string bytes, read_file(path));
    SegmentContent each = decode_segment(std::move(bytes));
    if (each.entries.empty() && each.rest == 0) continue;
    const bool follows = list.closed.empty() || each.entries.empty() || each.first == list.closed.back().last + 1;
    if (used || !follows) return damaged_log(errors::RaftSegmentDoesNotContinue{.file = path.string()});
    if (each.damaged) return damaged_log(errors::RaftSegmentDamaged{.file = path.string(), .offset = each.end});
    used = path;
    content = std::move(each);
  }
  if (content.rest != 0) {
    log.warn("dropped an unfinished write at the end of the log; nothing in it was acknowledged",
             {{"file", used->string()}, {"offset", content.end}, {"bytes", content.rest}});
  }
  for (const Path& path : list.open) {
    if (path != used || content.entries.empty()) TRYV(remove_segment(path));
  }
  if (content.entries.empty()) {
    TRYV(sync_directory(folder));
    return !list.closed.empty();
  }
  const Descriptor file(::open(used->c_str(), O_WRONLY | O_CLOEXEC));
  if (file.get() < 0) return disk_failure(errors::RaftFileOpen{}, *used, errno);
  TRYV(close_segment(*used, file.get(), content.end, {content.first, content.first + content.entries.size() - 1}));
  return true;
}

Result<StoredEntries> load_segments(const Path& folder, const SnapshotPoint& snapshot) {
  TRY(const SegmentList list, list_segments(folder));
  StoredEntries none{.first = snapshot.index + 1};
  if (list.closed.empty()) return none;
  // Old segments are removed without a sync after each, so a crash can leave gaps between them.
  auto begin = std::prev(list.closed.end());
  while (begin != list.closed.begin() && std::prev(begin)->last + 1 == begin->first)
    --begin;
  if (begin->first > snapshot.index + 1) {
    const bool lacks_beginning = begin == list.closed.begin();
    return lacks_beginning
               ? damaged_log(errors::RaftLogLacksBeginning{.folder = folder.string(), .entry = begin->first})
               : damaged_log(errors::RaftLogLacksSegment{.folder = folder.string(), .entry = begin->first});
  }
  StoredEntries stored{.first = begin->first};
  for (const ClosedSegment& segment : std::ranges::subrange(begin, list.closed.end())) {
    TRY(std::string bytes, read_file(segment.in(folder)));
    SegmentContent content = decode_segment(std::move(bytes));
    const std::size_t count = segment.last - segment.first + 1;
    if (content.first != segment.first || content.entries.size() < count)
      return damaged_log(errors::RaftSegmentDamaged{.file = segment.in(folder).string(), .offset = content.end});
    content.entries.resize(count);
    std::ranges::move(content.entries, std::back_inserter(stored.entries));
  }
  // Raft, section 7: a log that does not have the last entry of the snapshot is discarded as a whole.
  const bool continues_snapshot =
      stored.first == snapshot.index + 1 || (snapshot.index <= list.closed.back().last &&
                                             stored.entries[snapshot.index - stored.first].term == snapshot.term);
  TRYV(remove_segments_before(folder, stored.first));
  if (continues_snapshot) return stored;
  TRYV(truncate_segments(folder, 0));
  return none;
}

Result<> write_first_segment(const Path& folder, const Entry& entry) {
  std::string batch(batch_size({&entry, 1}), '\0');
  encode_batch({&entry, 1}, batch.data());
  return write_file(ClosedSegment{1, 1}.in(folder), segment_header(1) + batch, 0600);
}

Result<> truncate_segments(const Path& folder, Index from) {
  TRY(const SegmentList list, list_segments(folder));
  for (const ClosedSegment& segment : list.closed | std::views::reverse) {
    if (segment.last < from) break;
    if (segment.first < from) return move_file(segment.in(folder), ClosedSegment{segment.first, from - 1}.in(folder));
    TRYV(remove_segment(segment.in(folder)));
    TRYV(sync_directory(folder));
  }
  return {};
}

Result<> remove_segments_before(const Path& folder, Index index) {
  TRY(const SegmentList list, list_segments(folder));
  for (const ClosedSegment& segment : list.closed) {
    if (segment.last < index) TRYV(remove_segment(segment.in(folder)));
  }
  return {};
}

}  // namespace cc::consensus
