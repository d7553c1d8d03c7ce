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
  std::uint64_t size_bytes = 0;                // The file's size; approximate if `uses_live_state_file`.
  std::string sha256 = std::string(32, '\0');  // The file's digest, as raw bytes.
  // If true, there is no snapshot file, because the state machine's own file durably holds at least this state.
  bool uses_live_state_file = false;

  // Returns true for the state before the first command, which has no file.
  bool is_empty() const { return size_bytes == 0 && !uses_live_state_file; }

  std::string encode() const;
  // Fails with `corruption` if `bytes` is malformed.
  static Result<SnapshotReference> decode(std::string_view bytes);
};

// Lives as long as the Log, across reopens. Log thread only, except write() and verify(). Methods may block on disk
// I/O.
class SnapshotStore {
 public:
  virtual ~SnapshotStore() = default;

  // Called when the log is opened: removes incomplete files.
  virtual Result<> initialize() const = 0;
  // Called when the log is opened, with the reference that the log has.
  virtual void on_loaded(const SnapshotReference& reference) = 0;
  virtual Path file_path(const SnapshotReference& reference) const = 0;
  // Reads the whole file. Fails with `corruption` if it is missing or does not match `reference`.
  virtual Result<> verify(const Path& file, const SnapshotReference& reference) const = 0;
  // Fails with `unavailable` if writing `required_bytes` would leave too little free space.
  virtual Result<> check_free_space(std::uint64_t required_bytes) const = 0;
  // Call once the log has durably stored `reference`; before that, a restart could need the older files. Removes all
  // snapshot files except this one and the previous one, or all of them if it is `uses_live_state_file`.
  virtual void on_committed(const SnapshotReference& reference) = 0;

  // --- local snapshots ---
  // Returns false during the backoff after a failure, or if a snapshot of this size would fill the disk.
  virtual bool can_start_snapshot(std::uint64_t size_bytes) = 0;
  // Writes and syncs the snapshot's file. Only one call may run at a time.
  virtual Result<SnapshotReference> write(StateMachine::Snapshot& snapshot) const = 0;
  virtual void on_snapshot_failed(const Error& error) = 0;  // Delays the next attempt, with exponential backoff.
  virtual void reset_backoff() = 0;

  // --- snapshots from another node ---
  // Returns a new temporary path. initialize() removes any such files that are left over.
  virtual Path make_download_path() = 0;
  // Moves `download_path` to file_path(reference).
  virtual Result<> commit_download(const Path& download_path, const SnapshotReference& reference) = 0;
  virtual void remove_download(const Path& download_path) = 0;  // it need not exist
};

}  // namespace cc::consensus
