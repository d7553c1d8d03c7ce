#include "server/node/own_keys.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "server/node/errors.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "store/proto/command.pb.h"
#include "store/sealing/errors.h"
#include "store/state/sqlite/maintenance.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kOwnKeysInterval{200}, kRemovalPause{20};
constexpr std::chrono::seconds kRemovalTimeout{10};
constexpr const char* kOnlyKeyFile = "only-key";

}  // namespace

OwnKeys::OwnKeys(Path data_dir, const StateMachine& machine, consensus::Log& log, const Clock& clock)
    : data_dir_(std::move(data_dir)),
      machine_(machine),
      log_(log),
      clock_(clock),
      only_key_(read_file(data_dir_ / kOnlyKeyFile).value_or("")) {}

Result<> OwnKeys::check_voter() const {
  const sealing::KeyringPtr keyring = machine_.keyring();
  if (!keyring || keyring->is_complete()) return {};
  const consensus::Status status = log_.status();
  const auto self = std::ranges::find(status.servers, status.node_id, &consensus::Status::Server::id);
  if (self == status.servers.end() || self->membership == consensus::Membership::observer) return {};
  return fail(errors::WrongEncryptionKey{});
}

bool OwnKeys::has_retired_keys() const {
  const sealing::KeyringPtr keyring = machine_.keyring();
  const std::lock_guard lock(mutex_);
  return keyring && keyring->has_retired() && to_hex(keyring->id(0)) != only_key_;
}

Result<> OwnKeys::run(const std::stop_token& stop) {
  for (; !stop.stop_requested(); interruptible_sleep(kOwnKeysInterval, stop)) {
    if (log_.stale()) continue;  // it may have an old keyring, or an old list of members
    TRYV(check_voter());
    if (!has_retired_keys()) continue;
    if (const auto removed = remove_old_log(stop); !removed && !stop.stop_requested()) {
      kLog.warn("cannot remove retired keys from the files of this node yet; retrying", {{"reason", removed.error()}});
      interruptible_sleep(kRemovalTimeout, stop);
    }
  }
  return {};
}

// The first snapshot closes the segment with the old entries, and the second removes it.
Result<> OwnKeys::remove_old_log(const std::stop_token& stop) {
  const std::string key = to_hex(machine_.keyring()->id(0));
  TRYV(snapshot_after_two_entries(stop));
  TRYV(snapshot_after_two_entries(stop));
  for (bool is_empty = false; !is_empty; interruptible_sleep(kRemovalPause, stop)) {
    if (stop.stop_requested()) return {};
    TRY(is_empty, state::empty_write_ahead_log(data_dir_ / "state.db"));
  }
  TRYV(write_file(data_dir_ / kOnlyKeyFile, key));
  kLog.info("removed the retired keys from the log and the snapshots of this node");
  const std::lock_guard lock(mutex_);
  only_key_ = key;
  return {};
}

Result<> OwnKeys::snapshot_after_two_entries(const std::stop_token& stop) {
  for (int i = 0; i < 2; ++i) {
    log::Command command = system_command(clock_.wall());
    command.mutable_record_audit();  // without records: it changes nothing, and an observer may propose it
    TRYV(propose_and_wait(log_, command.SerializeAsString(), kRemovalTimeout, stop));
  }
  const consensus::Index entry = log_.delivered();
  for (Mono again; log_.status().snapshot < entry; interruptible_sleep(kRemovalPause, stop)) {
    if (stop.stop_requested()) return fail(errors::NodeNoLongerLeads{});
    if (clock_.now() < again) continue;
    log_.snapshot_now();
    again = clock_.now() + kRemovalTimeout;
  }
  return {};
}

}  // namespace cc::node
