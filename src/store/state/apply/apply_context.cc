#include "store/state/apply/apply_context.h"

#include <algorithm>

#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <fmt/format.h>

#include "model/workload_rule.h"
#include "store/state/apply/json_text.h"
#include "store/state/errors.h"

namespace cc::state {
namespace {

using namespace std::string_view_literals;

// Audit records. Deleting those of a whole transaction at its end would delay many responses.
constexpr std::uint64_t kDeleteEvery = 256;

// Removes the oldest rows until `limit` are left, but none with an id greater than `until`. `sql` removes a number of
// rows, up to an id.
template <std::size_t N>
void delete_oldest(Database& db, RowNumbers& numbers, std::uint64_t limit, std::uint64_t until, const char (&sql)[N]) {
  if (numbers.count() <= limit) return;
  numbers.first += static_cast<std::uint64_t>(db.run(sql, numbers.count() - limit, until));
}

// Removes the oldest rows of the actor who has most, until `limit` are left, but none with an id greater than
// `until`. So one caller cannot push out the records of the others.
void delete_attempts_of_largest_actor(Database& db, AttemptRows& rows, bool is_access, std::uint64_t limit,
                                      std::uint64_t until) {
  while (rows.count > limit) {
    const auto largest =
        std::ranges::max_element(rows.by_actor, {}, [](const auto& each) { return each.second.count(); });
    RowNumbers& numbers = largest->second;
    // After an outage of the archive the excess is large. It is then taken in steps, from several actors.
    const std::uint64_t wanted = std::min<std::uint64_t>(rows.count - limit, numbers.count() / 16 + 1);
    const auto deleted = static_cast<std::uint64_t>(
        db.run("DELETE FROM attempt WHERE is_access = ? AND actor = ? AND number < ? AND +id <= ?", is_access,
               largest->first, numbers.first + wanted, until));
    if (deleted == 0) return;
    numbers.first += deleted;
    rows.count -= deleted;
    if (numbers.count() == 0) rows.by_actor.erase(largest);
  }
}

}  // namespace

ApplyContext::ApplyContext(Database& database, ApplyCursor& so_far, const Options& given, const log::Command& what)
    : db(database), cursor(so_far), options(given), command(what) {}

Revision ApplyContext::revision() {
  if (revision_ == 0) {
    revision_ = ++cursor.position.revision;
    cursor.changes.revision = revision_;
  }
  return revision_;
}

std::unexpected<Error> ApplyContext::refuse_outdated(const Phrase& change) {
  outdated = true;
  return fail(errors::Outdated{.change = change}, R"({"outdated":true})");
}

void ApplyContext::set_action(AuditAction action, std::string target) {
  action_ = action;
  target_ = std::move(target);
}

AuditRecord ApplyContext::record() const {
  return {.time = now(),
          .actor = command.actor(),
          .address = command.address(),
          .request_id = command.request_id(),
          .action = std::string(to_string(action_)),
          .target = target_,
          .outcome = "done",
          .message = audit_message("", command.workload())};
}

void ApplyContext::audit_change(const std::string& before, const std::string& after) {
  audit_change(action_, target_, before, after);
}

void ApplyContext::audit_change(AuditAction action, const std::string& target, const std::string& before,
                                const std::string& after) {
  std::string how;
  if (reviewed) how = fmt::format(R"("change_request":{})", reviewed->number);
  if (!command.emergency().empty()) {
    how += fmt::format(R"({}"emergency":true,"reason":{})", how.empty() ? "" : ",",
                       boost::json::serialize(boost::json::string(command.emergency())));
  }
  const std::string message = audit_message("", command.workload());
  db.insert_later("audit", {++cursor.last_audit, command.time_ms(), command.actor(), command.address(),
                            command.request_id(), to_string(action), target, "done"sv, std::string_view(message),
                            before, how.empty() ? std::string_view(after) : with_members(after, how), revision(),
                            ++cursor.changes_audited.last});
  cursor.audit_has_grown = true;
  if (cursor.changes_audited.last % kDeleteEvery == 0) delete_oldest_audited_changes(db, cursor, options);
}

void ApplyContext::audit_unchanged() {
  audit_attempt(record());
}

void ApplyContext::audit_refusal(const Error& error) {
  AuditRecord refusal = record();
  refusal.outcome = to_string(error.code);
  refusal.message = audit_message(error.message, command.workload());
  audit_attempt(refusal);
}

void ApplyContext::audit_attempt(const AuditRecord& record) {
  const std::uint64_t id = ++cursor.last_audit;
  if (record.actor == "anonymous") {
    db.run("INSERT INTO stranger_attempt VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", id, ++cursor.anonymous_audited.last,
           milliseconds(record.time), record.actor, record.address, record.request_id, record.action, record.target,
           record.outcome, record.message, record.count);
    delete_oldest(db, cursor.anonymous_audited, options.keep_audited_anonymous, cursor.archived.forgettable_audit(),
                  "DELETE FROM stranger_attempt WHERE id IN (SELECT id FROM stranger_attempt WHERE id <= ?2 ORDER BY "
                  "id LIMIT ?1)");
  } else {
    const bool is_access = record.outcome == "done" &&
                           (record.action == AuditAction::login || record.action == AuditAction::config_reveal);
    AttemptRows& rows = is_access ? cursor.accesses_audited : cursor.attempts_audited;
    db.run("INSERT INTO attempt VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", id, ++rows.by_actor[record.actor].last,
           milliseconds(record.time), record.actor, record.address, record.request_id, record.action, record.target,
           record.outcome, record.message, record.count, is_access);
    ++rows.count;
    // The new row stays, because ids continue from it.
    delete_attempts_of_largest_actor(db, rows, is_access, options.keep_audited_attempts,
                                     std::min<std::uint64_t>(cursor.archived.forgettable_audit(), id - 1));
  }
}

void delete_oldest_audited_changes(Database& database, ApplyCursor& cursor, const Options& options) {
  if (!std::exchange(cursor.audit_has_grown, false)) return;
  delete_oldest(database, cursor.changes_audited, options.keep_audited_changes, cursor.archived.forgettable_audit(),
                "DELETE FROM audit WHERE id IN (SELECT id FROM audit WHERE id <= ?2 ORDER BY id LIMIT ?1)");
}

ConfigKey key_of(const log::Key& key) {
  return {key.environment(), key.application(), key.cluster(), key.name()};
}

}  // namespace cc::state
