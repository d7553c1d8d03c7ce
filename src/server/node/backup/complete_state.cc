#include "server/node/backup/complete_state.h"

#include <span>
#include <utility>
#include <vector>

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

}  // namespace

Result<CompleteState> complete_state(const Path& state_file, const Path& scratch_parent) {
  const auto without_log = [&](const Error& error) {
    kBackupLog.warn("cannot read the log, so the last changes of a node that was killed may be missing",
                    {{"error", error.message}});
    return CompleteState{.file = state_file};
  };
  const Path log_directory = state_file.parent_path() / "raft";
  const auto position = state::read_position_from_file(state_file);
  if (std::error_code error; !position || !std::filesystem::exists(log_directory, error))
    return CompleteState{.file = state_file};
  TRY(backup::ScratchDirectory scratch, backup::ScratchDirectory::create(scratch_parent));
  TRYV(make_directories(scratch.path() / "raft", 0700));
  const auto commands =
      consensus::read_stored_commands(log_directory, position->applied_index, scratch.path() / "raft");
  if (!commands) return without_log(commands.error());
  if (commands->empty()) return CompleteState{.file = state_file};
  const Path copy = scratch.state_file();
  const Result<> copied =
      state::open_snapshot(state_file).and_then([&](const auto& snapshot) { return snapshot->write_to(copy); });
  if (!copied) {
    if (copied.error().code != Code::corruption) return fail(copied.error());
    return without_log(copied.error());
  }
  if (const Result<> applied = apply_stored_commands(copy, *commands); !applied) return without_log(applied.error());
  return CompleteState{.file = copy, .scratch = std::move(scratch)};
}

}  // namespace cc::node
