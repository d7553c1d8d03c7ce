// Manages the segment files in the log directory. All functions that access files block.
//
// The segment being written and a spare one are named "open-N". A closed segment is named after its first and last
// index. Any entries beyond that last index are ignored, so an atomic rename is enough to truncate it. A segment is
// closed before the next is written to.
#pragma once

#include <cstddef>
#include <cstdlib>
#include <deque>
#include <memory>
#include <span>
#include <string_view>

#include "base/result.h"
#include "base/system/file.h"
#include "base/system/unique_fd.h"
#include "store/consensus/storage/entry.h"

namespace cc::consensus {

// Describes a write at a file offset. The buffer's address, its size and the offset are aligned for direct I/O.
struct BlockWrite {
  int fd = -1;
  std::string_view bytes;
  std::size_t offset = 0;
};

// A segment that is being appended to. It may move between threads, but only one may use it at a time.
class OpenSegment {
 public:
  // Creates "open-<number>", filled with zeros. After an error the file does not exist.
  static Result<OpenSegment> allocate(const Path& directory, unsigned segment_number);

  bool has_capacity_for(std::span<const Entry> entries) const;  // An empty segment accepts any batch.
  // Encodes `entries`, starting at `first_index`, and returns the write for the caller to perform. Its bytes are valid
  // until commit_staged().
  BlockWrite stage_entries(Index first_index, std::span<const Entry> entries);
  void commit_staged();  // Call once the staged write is durable.
  // Closes the segment after the last commit_staged(), or removes the file if it has no entries.
  Result<> close() &&;

 private:
  struct FreeDeleter {
    void operator()(char* memory) const { std::free(memory); }
  };
  OpenSegment(Path path, UniqueFd file) : path_(std::move(path)), file_(std::move(file)) {}
  void resize_buffer(std::size_t size);

  Path path_;
  UniqueFd file_;
  Index first_index_ = 0;
  std::size_t entry_count_ = 0, end_offset_ = 0;  // Excluding staged entries.
  std::size_t staged_entry_count_ = 0, staged_end_offset_ = 0;
  std::unique_ptr<char, FreeDeleter> buffer_;  // begins with the block that contains end_offset_
  std::size_t buffer_size_ = 0;
};

// Closes the segment that a crash left open, dropping any torn write at its end. Returns whether the log has entries.
// Fails with `corruption`, without changing any file, if the segment is corrupt.
Result<bool> close_open_segments(const Path& directory);

struct StoredEntries {
  Index first_index = 1;  // index of entries[0]; at most the index of the snapshot + 1
  std::deque<Entry> entries;
};
// Reads the closed segments, and removes any that `snapshot` has replaced but a crash left behind. Fails with
// `corruption` if a segment is corrupt, or entries after the snapshot are missing.
Result<StoredEntries> load_segments(const Path& directory, const SnapshotMetadata& snapshot);

// Writes a closed segment with the first entry of a log.
Result<> write_first_segment(const Path& directory, const Entry& entry);
// Removes all entries from `from_index` on. Works backward and syncs each step, so a crash leaves a prefix of the log.
// requires: no open segment has entries
Result<> truncate_segments(const Path& directory, Index from_index);
// Removes the closed segments that have only entries before `index`.
Result<> remove_segments_before(const Path& directory, Index index);

}  // namespace cc::consensus
