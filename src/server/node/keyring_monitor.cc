#include "server/node/keyring_monitor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "server/node/errors.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "store/encryption/errors.h"
#include "store/proto/command.pb.h"
#include "store/state/sqlite/maintenance.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kKeyringCheckInterval{200}, kKeyPurgePollInterval{20};
constexpr std::chrono::seconds kKeyPurgeTimeout{10};
constexpr const char* kOldestKeyFile = "only-key";
constexpr const char* kPurgedGenerationFile = "concealed";
// A purge copies the state twice, so a pause this many times as long follows it.
constexpr int kPurgePauseFactor = 10;

}  // namespace

KeyringMonitor::KeyringMonitor(Path data_dir, const StateMachine& state_machine, const state::Queries& queries,
                               consensus::Log& log, const Clock& clock)
    : data_dir_(std::move(data_dir)),
      state_machine_(state_machine),
      queries_(queries),
      log_(log),
      clock_(clock),
      oldest_key_id_(read_file(data_dir_ / kOldestKeyFile).value_or("")),
      purged_generation_(read_file(data_dir_ / kPurgedGenerationFile).value_or("0")) {}

Result<> KeyringMonitor::check_voter_has_encryption_keys() const {
  const encryption::KeyringPtr keyring = state_machine_.keyring();
  if (!keyring || keyring->has_root_keys()) return {};
  const consensus::Status status = log_.status();
  const auto self = std::ranges::find(status.members, status.node_id, &consensus::Status::MemberStatus::id);
  if (self == status.members.end() || self->type == consensus::MemberType::observer) return {};
  return fail(errors::WrongEncryptionKey{});
}

bool KeyringMonitor::has_retired_keys() const {
  const encryption::KeyringPtr keyring = state_machine_.keyring();
  const MutexLock lock(mutex_);
  return keyring && keyring->has_retired_keys() && to_hex(keyring->key_id(0)) != oldest_key_id_;
}

Result<> KeyringMonitor::run(const std::stop_token& stop) {
  for (; !stop.stop_requested(); interruptible_sleep(kKeyringCheckInterval, stop)) {
    if (log_.is_local_read_stale()) continue;  // it may have an old keyring, or an old list of members
    TRYV(check_voter_has_encryption_keys());
    if (const auto removed = purge_concealed_secrets(stop); !removed && !stop.stop_requested()) {
      kLog.warn("cannot remove the clear text of secrets from the files of this node yet; retrying",
                {{"reason", removed.error()}});
      next_purge_at_ = clock_.now() + kKeyPurgeTimeout;
    }
    if (!has_retired_keys()) continue;
    if (const auto removed = purge_retired_keys(stop); !removed && !stop.stop_requested()) {
      kLog.warn("cannot remove retired keys from the files of this node yet; retrying", {{"reason", removed.error()}});
      interruptible_sleep(kKeyPurgeTimeout, stop);
    }
  }
  return {};
}

// The first snapshot closes the segment with the old entries, and the second removes it.
Result<> KeyringMonitor::purge_old_data(const std::stop_token& stop) {
  TRYV(force_snapshot(stop));
  TRYV(force_snapshot(stop));
  for (bool is_empty = false; !is_empty; interruptible_sleep(kKeyPurgePollInterval, stop)) {
    if (stop.stop_requested()) return fail(errors::NodeNoLongerLeads{});
    TRY(is_empty, state::try_truncate_wal(data_dir_ / "state.db"));
  }
  return {};
}

Result<> KeyringMonitor::purge_concealed_secrets(const std::stop_token& stop) {
  const SteadyTime started_at = clock_.now();
  if (started_at < next_purge_at_) return {};
  TRY(const state::ConcealmentProgress progress, queries_.get_concealment_progress());
  const std::string generation = std::to_string(progress.generation);
  if (generation == purged_generation_) return {};
  TRYV(state::remove_free_pages(data_dir_ / "state.db", stop));
  TRYV(purge_old_data(stop));
  TRYV(write_file(data_dir_ / kPurgedGenerationFile, generation));
  kLog.info("removed the clear text of secrets from the files of this node");
  purged_generation_ = generation;
  next_purge_at_ = clock_.now() + kPurgePauseFactor * (clock_.now() - started_at);
  return {};
}

Result<> KeyringMonitor::purge_retired_keys(const std::stop_token& stop) {
  const std::string key = to_hex(state_machine_.keyring()->key_id(0));
  TRYV(purge_old_data(stop));
  TRYV(write_file(data_dir_ / kOldestKeyFile, key));
  kLog.info("removed the retired keys from the log and the snapshots of this node");
  const MutexLock lock(mutex_);
  oldest_key_id_ = key;
  return {};
}

Result<> KeyringMonitor::force_snapshot(const std::stop_token& stop) {
  for (int i = 0; i < 2; ++i) {
    log::Command command = make_system_command(clock_.wall_time());
    command.mutable_record_audit();  // without records: it changes nothing, and an observer may propose it
    TRYV(propose_and_wait(log_, command.SerializeAsString(), kKeyPurgeTimeout, stop));
  }
  const consensus::Index entry = log_.delivered_index();
  for (SteadyTime retry_at; log_.status().snapshot_index < entry; interruptible_sleep(kKeyPurgePollInterval, stop)) {
    if (stop.stop_requested()) return fail(errors::NodeNoLongerLeads{});
    if (clock_.now() < retry_at) continue;
    log_.request_snapshot();
    retry_at = clock_.now() + kKeyPurgeTimeout;
  }
  return {};
}

}  // namespace cc::node
