#include "server/node/lost_majority.h"

#include "server/node/data_folder.h"
#include "server/node/errors.h"
#include "server/node/logger.h"
#include "store/consensus/log.h"

namespace cc::node {
namespace {

// Opening a mistyped folder would create it.
Result<DataFolder> open_existing(const Settings& settings) {
  const Path log = settings.data_dir / "raft";
  std::error_code error;
  if (!std::filesystem::is_directory(log, error)) {
    return fail(errors::DataFolderHasNoLog{.folder = log.string()});
  }
  return DataFolder::open(settings.data_dir);
}

consensus::Options options_of(const Settings& settings, const DataFolder& folder) {
  return {.directory = folder.path() / "raft", .node_id = settings.raft.node_id, .address = settings.raft.address};
}

}  // namespace

Result<consensus::Log::LastEntry> end_of_log(const Settings& settings) {
  TRY(const DataFolder folder, open_existing(settings));
  return consensus::Log::last_entry_on_disk(options_of(settings, folder));
}

Result<std::string> recovery_code(const Settings& settings) {
  TRY(const DataFolder folder, open_existing(settings));
  return consensus::Log::recovery_code(options_of(settings, folder));
}

Result<bool> recover_if_set(const Settings& settings, const DataFolder& folder) {
  const std::string& wanted = settings.raft.recover;
  if (!wanted.starts_with(settings.raft.node_id.text() + ":")) return false;
  const consensus::Options options = options_of(settings, folder);
  const auto code = consensus::Log::recovery_code(options);
  if (!code && code.error().code != Code::not_found) return fail(code.error());
  if (!code || *code != wanted) {
    kLog.info("raft.recover has no effect: it was used already, or is not of this log", {{"value", wanted}});
    return false;
  }
  TRYV(consensus::Log::recover(options, consensus::Log::Others::start_anew));
  kLog.warn(
      "recovered: this node is the only voter now. Delete the data folders of the other nodes that still have one",
      {{"value", wanted}});
  return true;
}

Result<consensus::Log::LastEntry> recover_group(const Settings& settings) {
  TRY(const DataFolder folder, open_existing(settings));
  return consensus::Log::recover(options_of(settings, folder));
}

}  // namespace cc::node
