#include "store/consensus/stored_commands.h"

#include <system_error>

#include <filesystem>

#include "store/consensus/snapshot/file_snapshot_store.h"
#include "store/consensus/storage/entry_frame.h"
#include "store/consensus/storage/metadata_files.h"
#include "store/consensus/storage/segment_files.h"

namespace cc::consensus {

Result<StoredCommands> read_stored_commands(const Path& log_directory, std::optional<std::uint64_t> after,
                                            const Path& scratch) {
  TRYV(remove_tree(scratch));
  TRYV(make_directories(scratch, 0700));
  // This copies no subdirectory, and so none of the snapshots.
  std::error_code error;
  std::filesystem::copy(log_directory, scratch, error);
  if (error) return fail(Code::unavailable, log_directory.string() + ": " + error.message());
  TRYV(close_open_segments(scratch));
  TRY(const auto snapshot, read_snapshot_record(scratch));
  TRY(const StoredEntries log, load_segments(scratch, snapshot ? snapshot->metadata : SnapshotMetadata()));
  StoredCommands stored;
  if (!after && snapshot && !snapshot->encoded_reference.empty()) {
    TRY(const SnapshotReference reference, SnapshotReference::decode(snapshot->encoded_reference));
    if (reference.uses_live_state_file) return stored;
    if (!reference.is_empty()) {
      const FileSnapshotStore snapshots(log_directory, 0);
      stored.snapshot_file = snapshots.file_path(reference);
      TRYV(snapshots.verify(stored.snapshot_file, reference));
    }
    after = snapshot->metadata.index;
  }
  const Index first = after.value_or(0) + 1;
  if (log.first_index > first) return stored;
  for (Index index = first; index < log.first_index + log.entries.size(); ++index) {
    const Entry& entry = log.entries[index - log.first_index];
    if (entry.kind != EntryKind::command || parse_frame_type(entry.bytes) != FrameType::command) continue;
    TRY(const std::string_view command, parse_frame_payload(entry.bytes));
    stored.commands.push_back({.index = index, .bytes = std::string(command)});
  }
  return stored;
}

}  // namespace cc::consensus
