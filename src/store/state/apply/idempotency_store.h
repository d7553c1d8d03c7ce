// The outcomes of requests with an idempotency key. A repeated request gets the outcome of the first one, and changes
// nothing. Outcomes are kept for a limited time and up to a limited number, but each for a minimum time, in which
// clients repeat requests that were not answered.
//
// Time is measured by a clock of the log. It follows the times of the commands, but counts at most one second between
// two commands, and a step back as zero. The clocks of two leaders differ and may jump: by their time a recent request
// could be forgotten, and applied twice.
//
// The outcomes are rows of the table `stored_at`, in order. A map in memory finds them, because an index on disk over
// random ids would write one page for each request.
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

class IdempotencyStore {
 public:
  // Discards everything and loads the rows of the file.
  void load(Database& database);
  // Loads only what find() needs for this command. For checks, which do not keep the keys in memory.
  void load_for_command(Database& database, const log::Command& command);

  // The outcome of an earlier request with this key by this actor. invalid_argument if that request was different: its
  // outcome would confirm a change that was never made.
  Result<std::optional<log::Outcome>> find(Database& database, const StateOptions& options,
                                           const log::Command& command) const;
  // `encoded_outcome`: an encoded log::Outcome. requires: find() has found nothing
  void insert(Database& database, const StateOptions& options, const log::Command& command,
              std::string_view encoded_outcome);
  // Forgets outcomes that are older than `age`, and than StateOptions::min_idempotency_ttl; a limited number at once.
  void purge_older_than(Database& database, const StateOptions& options, std::chrono::milliseconds age);

 private:
  using LogicalTime = std::chrono::milliseconds;  // time since the first request

  void load_latest(Database& database);
  LogicalTime logical_time(const log::Command& command) const;
  bool is_expired(std::uint64_t sequence, LogicalTime stored_at, LogicalTime now, const StateOptions& options) const;
  void purge_before(Database& database, std::uint64_t sequence);

  boost::unordered_flat_map<Hash128, std::uint64_t, Hash128::Hasher>
      sequence_by_key_hash_;                              // by the hash of key and actor
  std::uint64_t first_sequence_ = 1, last_sequence_ = 0;  // sequence numbers in the table; first > last if it is empty
  Timestamp last_command_time_{};                         // time of the latest command in the table
  LogicalTime last_logical_time_{0};                      // clock at that time
};

}  // namespace cc::state
