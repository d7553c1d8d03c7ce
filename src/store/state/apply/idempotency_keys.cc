#include "store/state/apply/idempotency_keys.h"

#include <algorithm>

#include <sqlite3.h>

#include "store/proto/command.pb.h"
#include "store/state/apply/errors.h"

namespace cc::state {
namespace {

// Expired rows are ignored, and removed after kForgetEvery new rows. After a burst there are many to remove: at most
// kForgetAtMost at once, which is faster than new rows can be added.
constexpr std::uint64_t kForgetEvery = 64;
constexpr std::uint64_t kForgetAtMost = 1024;
constexpr std::chrono::milliseconds kLongestStep{1000};

// The key that is the same in a repeated request.
const std::string& idempotency_key_of(const log::Command& command) {
  return command.idempotency_key().empty() ? command.request_id() : command.idempotency_key();
}

// Includes the type of the command, so that no command gets an outcome of another shape.
std::uint64_t stored_fingerprint(const log::Command& command) {
  return command.fingerprint() + static_cast<std::uint64_t>(command.what_case());
}

bool is_same_request(const log::Command& command, std::uint64_t stored) {
  const std::uint64_t fingerprint = stored - static_cast<std::uint64_t>(command.what_case());
  return fingerprint == command.fingerprint() || (fingerprint != 0 && fingerprint == command.previous_fingerprint());
}

Hash128 hash_of(std::string_view key, std::string_view actor) {
  std::string both;
  both.reserve(key.size() + 1 + actor.size());
  both.append(key).append(1, '\n').append(actor);
  return hash128(both);
}

}  // namespace

void IdempotencyKeys::read(Database& database) {
  sequences_.clear();
  first_ = 1;
  last_ = 0;
  last_time_ = {};
  last_clock_ = Clock(0);
  {
    Rows rows = database.query("SELECT sequence, request_id, actor FROM answered ORDER BY sequence");
    while (rows.next()) {
      if (last_ == 0) first_ = rows.number(0);
      last_ = rows.number(0);
      sequences_[hash_of(rows.view(1), rows.view(2))] = last_;
    }
  }
  read_newest(database);
}

void IdempotencyKeys::read_for(Database& database, const log::Command& command) {
  const std::string& key = idempotency_key_of(command);
  if (Rows rows = database.query(
          "SELECT sequence FROM answered WHERE request_id = ? AND actor = ? ORDER BY sequence DESC LIMIT 1", key,
          command.actor());
      rows.next())
    sequences_[hash_of(key, command.actor())] = rows.number(0);
  read_newest(database);
}

Result<std::optional<log::Outcome>> IdempotencyKeys::find(Database& database, const Options& options,
                                                          const log::Command& command) const {
  if (idempotency_key_of(command).empty()) return std::nullopt;
  const auto found = sequences_.find(hash_of(idempotency_key_of(command), command.actor()));
  if (found == sequences_.end()) return std::nullopt;
  Rows rows = database.query("SELECT fingerprint, outcome, clock FROM answered WHERE sequence = ?", found->second);
  if (!rows.next()) throw SQLite::Exception("the outcome of an earlier request is missing", SQLITE_CORRUPT);
  if (forgotten(found->second, Clock(rows.number(2)), clock_at(command), options)) return std::nullopt;
  if (!is_same_request(command, rows.number(0))) {
    return fail(errors::IdempotencyKeyReused{.key = idempotency_key_of(command)},
                R"({"idempotency_key":"used for another request"})");
  }
  log::Outcome outcome;
  const std::string_view bytes = rows.view(1);
  if (!outcome.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    throw SQLite::Exception("the outcome of an earlier request cannot be read", SQLITE_CORRUPT);
  }
  return outcome;
}

void IdempotencyKeys::remember(Database& database, const Options& options, const log::Command& command,
                               std::string_view outcome) {
  if (idempotency_key_of(command).empty()) return;
  last_clock_ = clock_at(command);
  last_time_ = wall(command.time_ms());
  database.insert_later("answered", {++last_, command.actor(), idempotency_key_of(command), stored_fingerprint(command),
                                     command.time_ms(), Blob{outcome}, last_clock_.count()});
  sequences_[hash_of(idempotency_key_of(command), command.actor())] = last_;
  if (last_ % kForgetEvery != 0) return;

  std::uint64_t keep = first_;
  {
    Rows rows = database.query("SELECT sequence, clock FROM answered ORDER BY sequence LIMIT ?", kForgetAtMost);
    while (rows.next() && forgotten(rows.number(0), Clock(rows.number(1)), last_clock_, options))
      keep = rows.number(0) + 1;
  }
  forget_before(database, keep);
}

void IdempotencyKeys::forget_older_than(Database& database, const Options& options, std::chrono::milliseconds age) {
  // The newest row always stays: it has the clock.
  const Clock until = last_clock_ - std::max(age, options.remember_requests_at_least);
  std::uint64_t keep = first_;
  {
    Rows rows = database.query("SELECT sequence, clock FROM answered ORDER BY sequence LIMIT ?", 10 * kForgetAtMost);
    while (rows.next() && Clock(rows.number(1)) < until)
      keep = rows.number(0) + 1;
  }
  forget_before(database, keep);
}

void IdempotencyKeys::read_newest(Database& database) {
  Rows rows = database.query("SELECT sequence, time, clock FROM answered ORDER BY sequence DESC LIMIT 1");
  if (!rows.next()) return;
  last_ = rows.number(0);
  last_time_ = rows.time(1);
  last_clock_ = Clock(rows.number(2));
}

IdempotencyKeys::Clock IdempotencyKeys::clock_at(const log::Command& command) const {
  if (last_ < first_) return last_clock_;
  return last_clock_ + std::clamp(wall(command.time_ms()) - last_time_, Clock(0), kLongestStep);
}

bool IdempotencyKeys::forgotten(std::uint64_t sequence, Clock answered, Clock now, const Options& options) const {
  if (answered + options.remember_requests < now) return true;
  const bool too_many = sequence + options.max_remembered_requests <= last_;
  return too_many && answered + options.remember_requests_at_least < now;
}

void IdempotencyKeys::forget_before(Database& database, std::uint64_t sequence) {
  if (sequence <= first_) return;
  {
    Rows rows = database.query("SELECT sequence, request_id, actor FROM answered WHERE sequence < ? ORDER BY sequence",
                               sequence);
    while (rows.next()) {
      const auto known = sequences_.find(hash_of(rows.view(1), rows.view(2)));
      if (known != sequences_.end() && known->second == rows.number(0)) sequences_.erase(known);
    }
  }
  database.run("DELETE FROM answered WHERE sequence < ?", sequence);
  first_ = sequence;
}

}  // namespace cc::state
