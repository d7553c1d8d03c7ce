#include "store/state/apply/idempotency_store.h"

#include <algorithm>

#include "store/proto/command.pb.h"
#include "store/state/apply/errors.h"

namespace cc::state {
namespace {

// Expired rows are ignored, and removed after kPurgeIntervalRows new rows. After a burst there are many to remove: at
// most kMaxPurgedRows at once, which is faster than new rows can be added.
constexpr std::uint64_t kPurgeIntervalRows = 64;
constexpr std::uint64_t kMaxPurgedRows = 1024;
constexpr std::chrono::milliseconds kMaxClockStep{1000};

// The key that is the same in a repeated request.
const std::string& effective_idempotency_key(const log::Command& command) {
  return command.idempotency_key().empty() ? command.request_id() : command.idempotency_key();
}

// Includes the type of the command, so that no command gets an outcome of another shape.
std::uint64_t stored_fingerprint(const log::Command& command) {
  return command.fingerprint() + static_cast<std::uint64_t>(command.operation_case());
}

bool is_same_request(const log::Command& command, std::uint64_t stored) {
  const std::uint64_t fingerprint = stored - static_cast<std::uint64_t>(command.operation_case());
  return fingerprint == command.fingerprint() || (fingerprint != 0 && fingerprint == command.previous_fingerprint());
}

Hash128 hash_idempotency_key(std::string_view key, std::string_view actor) {
  std::string combined;
  combined.reserve(key.size() + 1 + actor.size());
  combined.append(key).append(1, '\n').append(actor);
  return hash128(combined);
}

}  // namespace

void IdempotencyStore::load(Database& database) {
  for (RowCursor rows = database.query("SELECT sequence, request_id, actor FROM answered ORDER BY sequence");
       rows.next();) {
    if (last_sequence_ == 0) first_sequence_ = rows.get_uint(0);
    last_sequence_ = rows.get_uint(0);
    sequence_by_key_hash_[hash_idempotency_key(rows.get_string_view(1), rows.get_string_view(2))] = last_sequence_;
  }
  load_latest(database);
}

void IdempotencyStore::load_for_command(Database& database, const log::Command& command) {
  const std::string& key = effective_idempotency_key(command);
  if (RowCursor rows = database.query(
          "SELECT sequence FROM answered WHERE request_id = ? AND actor = ? ORDER BY sequence DESC LIMIT 1", key,
          command.actor());
      rows.next())
    sequence_by_key_hash_[hash_idempotency_key(key, command.actor())] = rows.get_uint(0);
  load_latest(database);
}

Result<std::optional<log::Outcome>> IdempotencyStore::find(Database& database, const StateOptions& options,
                                                           const log::Command& command) const {
  if (effective_idempotency_key(command).empty()) return std::nullopt;
  const auto found =
      sequence_by_key_hash_.find(hash_idempotency_key(effective_idempotency_key(command), command.actor()));
  if (found == sequence_by_key_hash_.end()) return std::nullopt;
  RowCursor rows = database.query("SELECT fingerprint, outcome, clock FROM answered WHERE sequence = ?", found->second);
  if (!rows.next()) throw InvariantViolation("the outcome of an earlier request is missing");
  if (is_expired(found->second, LogicalTime(rows.get_uint(2)), logical_time(command), options)) return std::nullopt;
  if (!is_same_request(command, rows.get_uint(0))) {
    return fail(errors::IdempotencyKeyReused{.key = effective_idempotency_key(command)},
                R"({"idempotency_key":"used for another request"})");
  }
  log::Outcome outcome;
  const std::string_view bytes = rows.get_string_view(1);
  if (!outcome.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    throw InvariantViolation("the outcome of an earlier request cannot be read");
  }
  return outcome;
}

void IdempotencyStore::insert(Database& database, const StateOptions& options, const log::Command& command,
                              std::string_view encoded_outcome) {
  if (effective_idempotency_key(command).empty()) return;
  last_logical_time_ = logical_time(command);
  last_command_time_ = from_unix_ms(command.time_ms());
  database.defer_insert(
      "answered", {++last_sequence_, command.actor(), effective_idempotency_key(command), stored_fingerprint(command),
                   command.time_ms(), Blob{encoded_outcome}, last_logical_time_.count()});
  sequence_by_key_hash_[hash_idempotency_key(effective_idempotency_key(command), command.actor())] = last_sequence_;
  if (last_sequence_ % kPurgeIntervalRows != 0) return;

  std::uint64_t keep = first_sequence_;
  {
    RowCursor rows = database.query("SELECT sequence, clock FROM answered ORDER BY sequence LIMIT ?", kMaxPurgedRows);
    while (rows.next() && is_expired(rows.get_uint(0), LogicalTime(rows.get_uint(1)), last_logical_time_, options))
      keep = rows.get_uint(0) + 1;
  }
  purge_before(database, keep);
}

void IdempotencyStore::purge_older_than(Database& database, const StateOptions& options,
                                        std::chrono::milliseconds age) {
  // The latest row is never before the cutoff. It must stay, because it stores the logical clock.
  const LogicalTime cutoff = last_logical_time_ - std::max(age, options.min_idempotency_ttl);
  std::uint64_t keep = first_sequence_;
  {
    RowCursor rows =
        database.query("SELECT sequence, clock FROM answered ORDER BY sequence LIMIT ?", 10 * kMaxPurgedRows);
    while (rows.next() && LogicalTime(rows.get_uint(1)) < cutoff)
      keep = rows.get_uint(0) + 1;
  }
  purge_before(database, keep);
}

void IdempotencyStore::load_latest(Database& database) {
  RowCursor rows = database.query("SELECT sequence, time, clock FROM answered ORDER BY sequence DESC LIMIT 1");
  if (!rows.next()) return;
  last_sequence_ = rows.get_uint(0);
  last_command_time_ = rows.get_timestamp(1);
  last_logical_time_ = LogicalTime(rows.get_uint(2));
}

IdempotencyStore::LogicalTime IdempotencyStore::logical_time(const log::Command& command) const {
  if (last_sequence_ < first_sequence_) return last_logical_time_;
  return last_logical_time_ +
         std::clamp(from_unix_ms(command.time_ms()) - last_command_time_, LogicalTime(0), kMaxClockStep);
}

bool IdempotencyStore::is_expired(std::uint64_t sequence, LogicalTime stored_at, LogicalTime now,
                                  const StateOptions& options) const {
  if (stored_at + options.idempotency_ttl < now) return true;
  const bool too_many = sequence + options.max_idempotency_keys <= last_sequence_;
  return too_many && stored_at + options.min_idempotency_ttl < now;
}

void IdempotencyStore::purge_before(Database& database, std::uint64_t sequence) {
  if (sequence <= first_sequence_) return;
  {
    RowCursor rows = database.query(
        "SELECT sequence, request_id, actor FROM answered WHERE sequence < ? ORDER BY sequence", sequence);
    while (rows.next()) {
      const auto known =
          sequence_by_key_hash_.find(hash_idempotency_key(rows.get_string_view(1), rows.get_string_view(2)));
      // An expired key may have been reused, in which case the map points to the newer row.
      if (known != sequence_by_key_hash_.end() && known->second == rows.get_uint(0)) sequence_by_key_hash_.erase(known);
    }
  }
  database.execute("DELETE FROM answered WHERE sequence < ?", sequence);
  first_sequence_ = sequence;
}

}  // namespace cc::state
