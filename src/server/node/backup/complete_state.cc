#include "server/node/backup/complete_state.h"

#include <span>
#include <utility>
#include <vector>

#include "server/node/backup/manual_backup.h"
#include "server/node/logger.h"
#include "store/consensus/stored_commands.h"
#include "store/state/sqlite/inspect_file.h"
#include "store/state/sqlite/snapshot.h"
#include "store/state/state.h"

namespace cc::node {
namespace {

Result<> apply_stored_commands(const Path& state_file, std::span<const consensus::StoredCommand> commands) {
  TRY(const auto state, state::State::open(state_file));
  // A running node may have applied some of them before the copy was made.
  const state::LogIndex applied = state->applied_position().applied_index;
  for (const consensus::StoredCommand& command : commands) {
    if (command.index > applied) TRYV(state->apply(command.index, command.bytes));
  }
  return state->commit();
}

Path log_directory_beside(const Path& state_file) {
  return state_file.parent_path() / "raft";
}

bool has_log_beside(const Path& state_file) {
  std::error_code error;
  return std::filesystem::exists(log_directory_beside(state_file), error);
}

Result<consensus::StoredCommands> read_log_beside(const Path& state_file, std::optional<state::LogIndex> after,
                                                  const backup::ScratchDirectory& scratch) {
  const auto read = [&] {
    return consensus::read_stored_commands(log_directory_beside(state_file), after, scratch.path() / "raft");
  };
  // A running node can rename a segment while it is copied.
  auto stored = read();
  return stored ? std::move(stored) : read();
}

void warn_of_unusable_log(const Error& error) {
  kBackupLog.warn("cannot use the log, so changes that only it has are missing", {{"error", error.message}});
}

bool is_state_of_cluster(const Path& state_file) {
  std::error_code error;
  if (!std::filesystem::exists(state_file, error)) return false;
  const auto position = state::read_position_from_file(state_file);
  return position && !position->cluster_id.empty();
}

}  // namespace

Result<CompleteState> complete_state(const Path& state_file, const Path& scratch_parent) {
  const auto without_log = [&](const Error& error) {
    warn_of_unusable_log(error);
    return CompleteState{.file = state_file};
  };
  const auto position = state::read_position_from_file(state_file);
  if (!position || !has_log_beside(state_file)) return CompleteState{.file = state_file};
  TRY(backup::ScratchDirectory scratch, backup::ScratchDirectory::create(scratch_parent));
  const auto stored = read_log_beside(state_file, position->applied_index, scratch);
  if (!stored) return without_log(stored.error());
  if (stored->commands.empty()) return CompleteState{.file = state_file};
  const Path copy = scratch.state_file();
  const Result<> copied =
      state::open_snapshot(state_file).and_then([&](const auto& snapshot) { return snapshot->write_to(copy); });
  if (!copied) {
    if (copied.error().code != Code::corruption) return fail(copied.error());
    return without_log(copied.error());
  }
  if (const Result<> applied = apply_stored_commands(copy, stored->commands); !applied)
    return without_log(applied.error());
  return CompleteState{.file = copy, .scratch = std::move(scratch)};
}

Result<std::optional<CompleteState>> rebuild_state(const Path& state_file, const Path& scratch_parent) {
  if (!has_log_beside(state_file)) return std::nullopt;
  TRY(backup::ScratchDirectory scratch, backup::ScratchDirectory::create(scratch_parent));
  const auto stored = read_log_beside(state_file, std::nullopt, scratch);
  if (!stored) warn_of_unusable_log(stored.error());
  if (!stored || (stored->snapshot_file.empty() && stored->commands.empty())) return std::nullopt;
  const Path copy = scratch.state_file();
  if (std::error_code error;
      !stored->snapshot_file.empty() && !std::filesystem::copy_file(stored->snapshot_file, copy, error))
    return fail(Code::unavailable, copy.string() + ": " + error.message());
  if (const Result<> applied = apply_stored_commands(copy, stored->commands); !applied) {
    warn_of_unusable_log(applied.error());
    return std::nullopt;
  }
  if (!is_state_of_cluster(copy)) return std::nullopt;
  return CompleteState{.file = copy, .scratch = std::move(scratch)};
}

Result<CompleteState> find_complete_state(const Settings& settings) {
  if (!is_state_of_cluster(settings.state_file())) {
    TRY(std::optional<CompleteState> rebuilt, rebuild_state(settings.state_file(), settings.temp_dir));
    if (rebuilt) return *std::move(rebuilt);
  }
  TRY(const Path file, find_state_file(settings));
  return complete_state(file, settings.temp_dir);
}

}  // namespace cc::node
