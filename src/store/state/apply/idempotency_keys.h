// The outcomes of requests with an idempotency key. A repeated request gets the outcome of the first one, and changes
// nothing. Outcomes are kept for a limited time and up to a limited number, but each for a minimum time, in which
// clients repeat requests that were not answered.
//
// Time is measured by a clock of the log. It follows the times of the commands, but counts at most one second between
// two commands, and a step back as zero. The clocks of two leaders differ and may jump: by their time a recent request
// could be forgotten, and applied twice.
//
// The outcomes are rows of the table `answered`, in order. A map in memory finds them, because an index on disk over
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

class IdempotencyKeys {
 public:
  // Discards everything and loads the rows of the file.
  void read(Database& database);
  // Loads only what find() needs for this command. For checks, which do not keep the keys in memory.
  void read_for(Database& database, const log::Command& command);

  // The outcome of an earlier request with this key by this actor. invalid_argument if that request was different: its
  // outcome would confirm a change that was never made.
  Result<std::optional<log::Outcome>> find(Database& database, const Options& options,
                                           const log::Command& command) const;
  // `outcome`: an encoded log::Outcome. requires: find() has found nothing
  void remember(Database& database, const Options& options, const log::Command& command, std::string_view outcome);
  // Forgets outcomes that are older than `age`, and than Options::remember_requests_at_least; a limited number at once.
  void forget_older_than(Database& database, const Options& options, std::chrono::milliseconds age);

 private:
  using Clock = std::chrono::milliseconds;  // time since the first request

  void read_newest(Database& database);
  Clock clock_at(const log::Command& command) const;
  bool forgotten(std::uint64_t sequence, Clock answered, Clock now, const Options& options) const;
  void forget_before(Database& database, std::uint64_t sequence);

  boost::unordered_flat_map<Hash128, std::uint64_t, Hash128::Hasher> sequences_;  // by the hash of key and actor
  std::uint64_t first_ = 1, last_ = 0;  // sequence numbers in the table; first > last if it is empty
  Wall last_time_{};                    // time of the newest command in the table
  Clock last_clock_{0};                 // clock at that time
};

}  // namespace cc::state
