// Runs on every node. Stops a voter that cannot decrypt the keyring, and purges retired keys and the clear text of
// concealed secrets from the node's files.
#pragma once

#include <stop_token>
#include <string>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"
#include "base/system/file.h"
#include "server/node/state_machine.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"

namespace cc::node {

class KeyringMonitor {
 public:
  // The arguments must outlive it.
  KeyringMonitor(Path data_dir, const StateMachine& state_machine, const state::Queries& queries, consensus::Log& log,
                 const Clock& clock);

  // Fails with invalid_argument if this node is or will be a voter, and is missing keys.
  Result<> check_voter_has_encryption_keys() const;
  // Whether the log, a snapshot or SQLite's write-ahead log may still have a keyring with retired keys. Thread-safe.
  bool has_retired_keys() const;
  // Runs until `stop` is requested, or until check_voter_has_encryption_keys() fails while the node is not stale.
  Result<> run(const std::stop_token& stop);

 private:
  Result<> purge_retired_keys(const std::stop_token& stop);
  Result<> purge_concealed_secrets(const std::stop_token& stop);
  Result<> purge_old_data(const std::stop_token& stop);
  Result<> force_snapshot(const std::stop_token& stop);

  const Path data_dir_;
  const StateMachine& state_machine_;
  const state::Queries& queries_;
  consensus::Log& log_;
  const Clock& clock_;
  mutable Mutex mutex_;
  std::string oldest_key_id_ GUARDED_BY(mutex_);  // in hex; the node's files contain no older key
  std::string purged_generation_;                 // of state::ConcealmentProgress
  SteadyTime next_purge_at_{};
};

}  // namespace cc::node
