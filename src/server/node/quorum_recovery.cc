#include "server/node/quorum_recovery.h"

#include "server/node/data_directory.h"
#include "server/node/errors.h"
#include "server/node/logger.h"
#include "store/consensus/log.h"

namespace cc::node {
namespace {

// Opening a mistyped directory would create it.
Result<DataDirectory> open_existing_data_dir(const Settings& settings) {
  const Path log = settings.data_dir / "raft";
  std::error_code error;
  if (!std::filesystem::is_directory(log, error)) {
    return fail(errors::DataDirectoryHasNoLog{.directory = log.string()});
  }
  return DataDirectory::open(settings.data_dir);
}

consensus::Options make_recovery_options(const Settings& settings, const DataDirectory& directory) {
  return {.directory = directory.path() / "raft",
          .node_id = settings.raft.node_id,
          .advertise_address = settings.raft.address};
}

}  // namespace

Result<consensus::Log::EntryId> read_last_log_entry_id(const Settings& settings) {
  TRY(const DataDirectory directory, open_existing_data_dir(settings));
  return consensus::Log::read_last_entry_id(make_recovery_options(settings, directory));
}

Result<std::string> read_quorum_recovery_code(const Settings& settings) {
  TRY(const DataDirectory directory, open_existing_data_dir(settings));
  return consensus::Log::read_quorum_recovery_code(make_recovery_options(settings, directory));
}

Result<bool> recover_quorum_if_requested(const Settings& settings, const DataDirectory& directory) {
  const std::string& requested_code = settings.raft.recover;
  if (!requested_code.starts_with(settings.raft.node_id.text() + ":")) return false;
  const consensus::Options options = make_recovery_options(settings, directory);
  const auto code = consensus::Log::read_quorum_recovery_code(options);
  if (!code && code.error().code != Code::not_found) return fail(code.error());
  if (!code || *code != requested_code) {
    kLog.info("raft.recover has no effect: it was used already, or is not of this log", {{"value", requested_code}});
    return false;
  }
  TRYV(consensus::Log::force_new_cluster(options, consensus::Log::PeerRecoveryMode::rejoin));
  kLog.warn(
      "recovered: this node is the only voter now. Delete the data directories of the other nodes that still have one",
      {{"value", requested_code}});
  return true;
}

Result<consensus::Log::EntryId> force_new_cluster(const Settings& settings) {
  TRY(const DataDirectory directory, open_existing_data_dir(settings));
  return consensus::Log::force_new_cluster(make_recovery_options(settings, directory));
}

}  // namespace cc::node
