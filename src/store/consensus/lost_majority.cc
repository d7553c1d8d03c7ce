// Log::last_entry_on_disk() and Log::recover(): continuing with one node after the loss of a majority.
#include <memory>
#include <string>
#include <utility>

#include "store/consensus/errors.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/membership/survivors.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/storage/log_folder.h"
#include "store/consensus/storage/offline_storage.h"

namespace cc::consensus {
namespace {

Result<LogFolder> open_existing(const Options& options) {
  TRY(LogFolder folder, LogFolder::open(options.directory, options.node_id));
  TRY(const bool exists, folder.prepare());
  if (exists) return folder;
  return fail(errors::RaftLogNotFound{.folder = folder.path().string()});
}

Log::LastEntry end_of(const LogFiles::Stored& stored) {
  if (stored.entries.empty()) return {.term = stored.snapshot.term, .index = stored.snapshot.index};
  return {.term = stored.entries.back().term, .index = stored.first + stored.entries.size() - 1};
}

}  // namespace

Result<Log::LastEntry> Log::last_entry_on_disk(const Options& options) {
  TRY(const LogFolder folder, open_existing(options));
  OfflineStorage storage(folder);
  TRY(const auto loaded, (*storage).load());
  return end_of(loaded.stored);
}

Result<std::string> Log::recovery_code(const Options& options) {
  TRY(const LastEntry end, last_entry_on_disk(options));
  TRY(const LogFolder folder, LogFolder::open(options.directory, options.node_id));
  return recovery_code_of(options.node_id, folder.member(), end);
}

Result<Log::LastEntry> Log::recover(const Options& options, Others others) {
  TRY(const LogFolder folder, open_existing(options));
  OfflineStorage storage(folder);
  TRY(const auto loaded, (*storage).load());
  Members alone;
  alone.all.push_back({.id = folder.member(), .address = options.address, .node = options.node_id});
  if (others == Others::start_anew) {
    TRY(RestartPoint newest, restart_point(loaded.stored, folder.member(), end_of(loaded.stored).index));
    for (Member& member : newest.members.all) {
      if (member.node == options.node_id) continue;
      member.id = new_member();  // no folder has it
      if (member.membership == Membership::voter) member.membership = Membership::joining;
      alone.all.push_back(std::move(member));
    }
  }
  const auto list = std::make_shared<const std::string>(alone.encode());
  TRYV(storage.append({.term = loaded.stored.term, .kind = EntryKind::members, .bytes = *list, .owner = list}));
  return end_of(loaded.stored);
}

}  // namespace cc::consensus
