// Log::create_from_snapshot(): a node of a new group that continues from a backup.

#include "store/consensus/errors.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/bootstrap.h"
#include "store/consensus/membership/duplicate_restores.h"
#include "store/consensus/snapshot/snapshot_files.h"
#include "store/consensus/storage/log_folder.h"
#include "store/consensus/storage/offline_storage.h"

namespace cc::consensus {
namespace {

// A snapshot that is already in a file.
class Written final : public StateMachine::Snapshot {
 public:
  Written(Path file, Index index) : file_(std::move(file)), index_(index) {}
  StateMachine::Applied applied() const override { return {.index = index_}; }
  std::uint64_t bytes() const override { return 0; }
  Result<> write(const Path& to) override { return move_file(file_, to); }
  Result<> secure() override { return fail(Code::internal, "no machine has it"); }

 private:
  Path file_;
  Index index_;
};

}  // namespace

Result<> Log::create_from_snapshot(const Options& options, const Path& snapshot, const LastEntry& end) {
  Members founders = initial_members_from_backup(options, end);
  if (founders.empty()) return fail(errors::RestoreOnJoiningNode{});
  const Member* const self = options.restore ? nullptr : founders.find_node(options.node_id);
  TRY(const LogFolder folder, LogFolder::open(options.directory, options.node_id, self == nullptr ? 0 : self->id));
  TRY(const bool exists, folder.prepare());
  if (exists) {
    return fail(errors::RestoreOverExistingLog{.folder = folder.path().string()});
  }
  if (options.restore) {
    for (Member& member : founders.all) {
      if (member.node == options.node_id) {
        member.id = folder.member();
      } else {
        member.membership = Membership::joining;
      }
    }
  } else {
    TRYV(DuplicateRestores(folder.path()).begin(folder.member()));
  }
  const SnapshotFiles snapshots(folder.path(), 0, options.stop);
  TRYV(snapshots.prepare());
  Written written(snapshot, end.index);
  TRY(const SnapshotReference reference, snapshots.write(written));
  OfflineStorage storage(folder);
  TRY(const auto nothing, (*storage).load());
  TRYV((*storage).store(end.term, 0));
  return storage.put_snapshot({.index = end.index, .term = end.term, .members = founders, .members_index = end.index},
                              reference.encode(), 0);
}

}  // namespace cc::consensus
