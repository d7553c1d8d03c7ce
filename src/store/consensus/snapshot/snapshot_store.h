// Where snapshots of the state machine are kept. FileSnapshotStore is the real store; the simulation has its own.
// The log stores only a short reference to a snapshot, loads it at start and sends it to other nodes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"

namespace cc::consensus {

struct SnapshotReference {
  StateMachine::AppliedPosition last_applied;  // the last applied command
  std::uint64_t size_bytes = 0;                // of the file; in place: approximate size of the machine's own file
  std::string sha256 = std::string(32, '\0');  // of the file, raw bytes
  // There is no file: the machine's own file has at least this state.
  bool in_place = false;

  // It refers to the empty state before the first command, and has no file.
  bool is_empty() const { return size_bytes == 0 && !in_place; }

  std::string encode() const;
  // corruption when it is not what encode() made.
  static Result<SnapshotReference> decode(std::string_view bytes);
};

// Exists as long as the log, also while that is closed and reopened. Log thread only, except for write() and verify().
class SnapshotStore {
 public:
  virtual ~SnapshotStore() = default;

  // Called when the log is opened: removes incomplete files.
  virtual Result<> initialize() const = 0;
  // Called when the log is opened, with the reference that the log has.
  virtual void on_loaded(const SnapshotReference& reference) = 0;
  virtual Path file_path(const SnapshotReference& reference) const = 0;
  // corruption when the file is missing or its content has changed. Any thread.
  virtual Result<> verify(const Path& file, const SnapshotReference& reference) const = 0;
  // unavailable when the disk would be too full with so many more bytes.
  virtual Result<> check_free_space(std::uint64_t required_bytes) const = 0;
  // The log has stored the reference: removes all files except this one and the previous one; in place: all files.
  virtual void on_committed(const SnapshotReference& reference) = 0;

  // --- snapshots of this node ---
  // Whether a snapshot of this size should be started now: not soon after a failure, and not when it would fill the
  // disk.
  virtual bool can_start_snapshot(std::uint64_t size_bytes) = 0;
  // Any thread, one at a time.
  virtual Result<SnapshotReference> write(StateMachine::Snapshot& snapshot) const = 0;
  virtual void on_failure(const Error& error) = 0;  // waits before the next attempt, longer each time
  virtual void reset_backoff() = 0;

  // --- snapshots from another node ---
  // A temporary file: a new name each time; left-over files are removed by initialize().
  virtual Path make_fetch_path() = 0;
  // Makes it the file of this snapshot.
  virtual Result<> commit_fetched(const Path& fetched_file, const SnapshotReference& reference) = 0;
  virtual void remove_fetched(const Path& fetched_file) = 0;  // it need not exist
};

}  // namespace cc::consensus
