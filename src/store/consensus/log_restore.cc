// Log::create_from_snapshot(): starts the log of a new cluster from a backup.

#include "store/consensus/errors.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/bootstrap.h"
#include "store/consensus/membership/restore_registry.h"
#include "store/consensus/snapshot/file_snapshot_store.h"
#include "store/consensus/storage/log_directory.h"
#include "store/consensus/storage/offline_storage.h"

namespace cc::consensus {
namespace {

// A snapshot that is already in a file.
class FileSnapshot final : public StateMachine::Snapshot {
 public:
  FileSnapshot(Path file, Index index) : file_(std::move(file)), index_(index) {}
  StateMachine::AppliedPosition last_applied() const override { return {.index = index_}; }
  std::uint64_t size_bytes() const override { return 0; }
  Result<> write(const Path& to) override { return move_file(file_, to); }
  Result<> sync_live_state_file() override { return fail(Code::internal, "no machine has it"); }

 private:
  Path file_;
  Index index_;
};

}  // namespace

Result<> Log::create_from_snapshot(const Options& options, const Path& snapshot_file, std::string_view restore_id,
                                   const EntryId& last_entry) {
  MemberList initial_members = initial_members_from_backup(options, restore_id, last_entry);
  if (initial_members.empty()) return fail(errors::RestoreOnJoiningNode{});
  const Member* const self = options.restore_from_backup ? nullptr : initial_members.find_by_node_id(options.node_id);
  TRY(const LogDirectory directory,
      LogDirectory::open(options.directory, options.node_id, self == nullptr ? 0 : self->member_id));
  TRY(const bool exists, directory.recover_if_exists());
  if (exists) {
    return fail(errors::RestoreOverExistingLog{.directory = directory.path().string()});
  }
  if (options.restore_from_backup) {
    for (Member& member : initial_members.items) {
      if (member.node_id == options.node_id) {
        member.member_id = directory.member_id();
      } else {
        member.type = MemberType::joining;
      }
    }
  } else {
    TRYV(RestoreRegistry(directory.path()).assign_restore_id(directory.member_id()));
  }
  const FileSnapshotStore snapshots(directory.path(), 0, options.stop_token);
  TRYV(snapshots.initialize());
  FileSnapshot file_snapshot(snapshot_file, last_entry.index);
  TRY(const SnapshotReference reference, snapshots.write(file_snapshot));
  OfflineStorage storage(directory);
  TRY(const auto unused, (*storage).load());
  TRYV((*storage).save_vote(last_entry.term, 0));
  return storage.save_snapshot({.index = last_entry.index,
                                .term = last_entry.term,
                                .members = initial_members,
                                .membership_log_index = last_entry.index},
                               reference.encode(), 0);
}

}  // namespace cc::consensus
