#include "store/consensus/stored_commands.h"

#include <system_error>

#include <filesystem>

#include "store/consensus/storage/entry_frame.h"
#include "store/consensus/storage/metadata_files.h"
#include "store/consensus/storage/segment_files.h"

namespace cc::consensus {

Result<std::vector<StoredCommand>> read_stored_commands(const Path& log_directory, std::uint64_t after,
                                                        const Path& scratch) {
  // This copies no subdirectory, and so none of the snapshots.
  std::error_code error;
  std::filesystem::copy(log_directory, scratch, error);
  if (error) return fail(Code::unavailable, log_directory.string() + ": " + error.message());
  TRYV(close_open_segments(scratch));
  TRY(const auto snapshot, read_snapshot_record(scratch));
  TRY(const StoredEntries log, load_segments(scratch, snapshot ? snapshot->metadata : SnapshotMetadata()));
  std::vector<StoredCommand> commands;
  if (log.first_index > after + 1) return commands;
  for (Index index = after + 1; index < log.first_index + log.entries.size(); ++index) {
    const Entry& entry = log.entries[index - log.first_index];
    if (entry.kind != EntryKind::command || parse_frame_type(entry.bytes) != FrameType::command) continue;
    TRY(const std::string_view command, parse_frame_payload(entry.bytes));
    commands.push_back({.index = index, .bytes = std::string(command)});
  }
  return commands;
}

}  // namespace cc::consensus
