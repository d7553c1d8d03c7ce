// The segments in the directory of the log. All functions block.
//
// The segment that is being written, and a spare one, are named "open-N". A closed one is named after its first and
// last entry; entries in it after that one do not count. A segment is closed before the next one is written to.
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

// Bytes for a place in a file. Address, size and offset are aligned for direct I/O.
struct BlockWrite {
  int fd = -1;
  std::string_view bytes;
  std::size_t offset = 0;
};

// One thread at a time may use it. Movable.
class OpenSegment {
 public:
  // Creates "open-<number>", filled with zeros. After an error the file does not exist.
  static Result<OpenSegment> allocate(const Path& directory, unsigned segment_number);

  bool has_capacity_for(std::span<const Entry> entries) const;
  // The write that appends these entries; valid until commit_staged(). `first_index`: the index of entries[0].
  BlockWrite stage_entries(Index first_index, std::span<const Entry> entries);
  void commit_staged();  // the staged entries are on disk
  // Closes it after the last written entry. Removes it if there is none.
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
  std::size_t entry_count_ = 0, end_offset_ = 0;  // written
  std::size_t staged_entry_count_ = 0, staged_end_offset_ = 0;
  std::unique_ptr<char, FreeDeleter> buffer_;  // begins with the block that contains end_offset_
  std::size_t buffer_size_ = 0;
};

// Closes the segment that a crash left open, without an unfinished write at its end. Returns whether there are entries.
// corruption if it is corrupt; then no file is changed.
Result<bool> close_open_segments(const Path& directory);

struct StoredEntries {
  Index first_index = 1;  // index of entries[0]; at most the index of the snapshot + 1
  std::deque<Entry> entries;
};
// Reads the closed segments. Removes those that `snapshot` has replaced, which a crash can leave behind. corruption if
// a segment is corrupt, or entries after the snapshot are missing.
Result<StoredEntries> load_segments(const Path& directory, const SnapshotMetadata& snapshot);

// Writes a closed segment with the first entry of a log.
Result<> write_first_segment(const Path& directory, const Entry& entry);
// Removes the entries from `from_index` on. A crash leaves a prefix of the log. requires: no open segment has entries
Result<> truncate_segments(const Path& directory, Index from_index);
// Removes the closed segments that have only entries before `index`.
Result<> remove_segments_before(const Path& directory, Index index);

}  // namespace cc::consensus
