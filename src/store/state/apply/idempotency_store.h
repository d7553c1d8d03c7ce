// Stores outcomes by idempotency key, so that a retry gets the outcome of the first attempt and changes nothing.
// Outcomes are limited by age and count, but each is kept for a minimum time that covers a client's retries.
//
// Age is measured by a logical clock. It follows the command timestamps, but advances at most one second per command
// and never goes back. Wall clocks differ between leaders and can jump, which could expire a recent request and let it
// be applied twice.
//
// Outcomes are appended to the table `answered` and indexed in memory, because an on-disk index over random keys would
// dirty one page per request.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/clock.h"
#include "base/crypto/crypto.h"
#include "base/result.h"
#include "store/state/sqlite/database.h"
#include "store/state/state.h"

namespace cc::log {
class Command;
class Outcome;
}  // namespace cc::log

namespace cc::state {

// Not thread-safe. A command without an idempotency key is stored under its request ID.
class IdempotencyStore {
 public:
  // Builds the in-memory index from the table. REQUIRES: The store is new.
  void load(Database& database);
  // Loads only what find() needs for this command. Dry runs use it instead of load().
  void load_for_command(Database& database, const log::Command& command);

  // Returns the outcome of an earlier request with the same key and actor, or nullopt. Fails with invalid_argument if
  // that request was a different one, because its outcome would confirm a change that was never made.
  Result<std::optional<log::Outcome>> find(Database& database, const StateOptions& options,
                                           const log::Command& command) const;
  // Stores an encoded log::Outcome. find() must have returned nullopt for the command.
  void insert(Database& database, const StateOptions& options, const log::Command& command,
              std::string_view encoded_outcome);
  // Purges a bounded number of outcomes that are older than both `age` and StateOptions::min_idempotency_ttl.
  void purge_older_than(Database& database, const StateOptions& options, std::chrono::milliseconds age);

 private:
  using LogicalTime = std::chrono::milliseconds;  // time since the first request

  void load_latest(Database& database);
  LogicalTime logical_time(const log::Command& command) const;
  bool is_expired(std::uint64_t sequence, LogicalTime stored_at, LogicalTime now, const StateOptions& options) const;
  void purge_before(Database& database, std::uint64_t sequence);

  // The hash covers key and actor.
  boost::unordered_flat_map<Hash128, std::uint64_t, Hash128::Hasher> sequence_by_key_hash_;
  std::uint64_t first_sequence_ = 1, last_sequence_ = 0;  // sequence numbers in the table; first > last if it is empty
  Timestamp last_command_time_{};                         // time of the latest command in the table
  LogicalTime last_logical_time_{0};                      // clock at that time
};

}  // namespace cc::state
