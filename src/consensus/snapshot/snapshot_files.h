// Snapshots of the state machine. Each is a file beside the log, written and read in pieces whatever its size.
// The log stores only a short reference to the file, loads it at start and sends it to other nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/system/file.h"
#include "consensus/log.h"

namespace cc::consensus {

struct SnapshotReference {
  StateMachine::Applied applied;               // the last applied command
  std::uint64_t bytes = 0;                     // of the file; in place: approximate size of the machine's own file
  std::string sha256 = std::string(32, '\0');  // of the file, raw bytes
  // There is no file: the machine's own file has at least this state.
  bool in_place = false;

  // It refers to the empty state before the first command, and has no file.
  bool is_empty() const { return bytes == 0 && !in_place; }

  std::string encode() const;
  // corruption when it is not what encode() made.
  static Result<SnapshotReference> decode(std::string_view bytes);
};

// The folder of the files. Exists as long as the log, also while that is closed and reopened. Log thread only, except
// for write().
class SnapshotFiles {
 public:
  // write() and verify() end early, with `unavailable`, once `stop` is requested.
  SnapshotFiles(const Path& log_folder, std::uint64_t min_free_disk, std::stop_token stop = {});

  // Called when the log is opened: creates the folder, and removes incomplete files.
  Result<> prepare() const;

  // Whether a snapshot of this size should be started now: not soon after a failure, and not when it would fill the
  // disk.
  bool may_begin(std::uint64_t bytes);
  // unavailable when the disk would be too full with so many more bytes.
  Result<> check_free_space(std::uint64_t bytes) const;
  // Any thread, one at a time.
  Result<SnapshotReference> write(StateMachine::Snapshot& snapshot) const;
  static Result<SnapshotReference> leave_in_place(StateMachine::Snapshot& snapshot);  // the same without a copy
  void failed(const Error& why);  // waits before the next attempt, longer each time
  void reset_delay() { not_before_ = {}; }
  // The log has stored the reference: removes all files except this one and the previous one; in place: all files.
  void done(const SnapshotReference& reference);
  // Called when the log is opened, with the reference that the log has.
  void found(const SnapshotReference& reference) { last_ = reference.applied.index; }

  // corruption when the file is missing or its content has changed. Any thread.
  Result<> verify(const Path& file, const SnapshotReference& reference) const;
  Path file(const SnapshotReference& reference) const { return file(reference.applied.index); }
  const Path& folder() const { return folder_; }
  // A temporary file for a snapshot from another node: a new name each time; left-over files are removed at opening.
  Path file_to_fetch();

  std::uint64_t bytes_on_disk() const noexcept;

 private:
  Path file(Index index) const;

  const Path folder_;
  const std::uint64_t min_free_disk_;
  const std::stop_token stop_;
  Index last_ = 0;             // of the newest snapshot that the log has
  std::uint64_t fetches_ = 0;  // number of fetched files
  std::chrono::steady_clock::time_point not_before_{};
  std::chrono::seconds delay_;
};

}  // namespace cc::consensus
