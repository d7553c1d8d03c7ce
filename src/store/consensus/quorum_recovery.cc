// Log::read_last_entry_id() and Log::force_new_cluster(): continuing with one node after the loss of a majority.
#include <memory>
#include <string>
#include <utility>

#include "store/consensus/errors.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/membership/quorum_loss.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/storage/log_directory.h"
#include "store/consensus/storage/offline_storage.h"

namespace cc::consensus {
namespace {

Result<LogDirectory> open_existing(const Options& options) {
  TRY(LogDirectory directory, LogDirectory::open(options.directory, options.node_id));
  TRY(const bool exists, directory.recover_if_exists());
  if (exists) return directory;
  return fail(errors::RaftLogNotFound{.directory = directory.path().string()});
}

Log::EntryId last_entry_id(const FileLogStorage::PersistentState& stored) {
  if (stored.entries.empty()) return {.term = stored.snapshot.term, .index = stored.snapshot.index};
  return {.term = stored.entries.back().term, .index = stored.first_index + stored.entries.size() - 1};
}

}  // namespace

Result<Log::EntryId> Log::read_last_entry_id(const Options& options) {
  TRY(const LogDirectory directory, open_existing(options));
  OfflineStorage storage(directory);
  TRY(const auto loaded, (*storage).load());
  return last_entry_id(loaded.state);
}

Result<std::string> Log::read_quorum_recovery_code(const Options& options) {
  TRY(const EntryId last_entry, read_last_entry_id(options));
  TRY(const LogDirectory directory, LogDirectory::open(options.directory, options.node_id));
  return make_quorum_recovery_code(options.node_id, directory.member_id(), last_entry);
}

Result<Log::EntryId> Log::force_new_cluster(const Options& options, PeerRecoveryMode peer_mode) {
  TRY(const LogDirectory directory, open_existing(options));
  OfflineStorage storage(directory);
  TRY(const auto loaded, (*storage).load());
  MemberList new_members;
  new_members.items.push_back(
      {.member_id = directory.member_id(), .address = options.advertise_address, .node_id = options.node_id});
  if (peer_mode == PeerRecoveryMode::rejoin) {
    TRY(InitialRaftState latest,
        compute_initial_state(loaded.state, directory.member_id(), last_entry_id(loaded.state).index));
    for (Member& member : latest.members.items) {
      if (member.node_id == options.node_id) continue;
      member.member_id = generate_member_id();  // no directory has it
      if (member.type == MemberType::voter) member.type = MemberType::joining;
      new_members.items.push_back(std::move(member));
    }
  }
  const auto list = std::make_shared<const std::string>(new_members.encode());
  TRYV(storage.append({.term = loaded.state.term, .kind = EntryKind::membership, .bytes = *list, .bytes_owner = list}));
  return last_entry_id(loaded.state);
}

}  // namespace cc::consensus
