#include "store/state/apply/apply_context.h"

#include <algorithm>
#include <set>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "model/workload_rule.h"
#include "store/state/apply/audit_shares.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/observer_commands.h"
#include "store/state/errors.h"

namespace cc::state {
namespace {

// The archive takes the records in their order, so one that PostgreSQL refuses would stop it for ever. Each record is
// stored through this function.
AuditRecord within_archive_limits(AuditRecord record) {
  const auto limit = [](std::string& text, std::size_t longest) {
    if (text.size() > longest || text.contains('\0') || find_invalid_utf8(text) != std::string_view::npos)
      text = printable(text, longest);
  };
  // One index has these four, and its rows have at most 2,704 bytes.
  limit(record.actor, 320);
  limit(record.action, 64);
  limit(record.outcome, 64);
  limit(record.target, 2000);
  for (std::string* text : {&record.address, &record.request_id, &record.node})
    limit(*text, 512);
  limit(record.message, 4096);
  constexpr Wall kLatest = std::chrono::sys_days(std::chrono::year(9999) / 1 / 1);
  record.time = std::clamp(record.time, Wall{}, kLatest);
  record.count = std::min<std::uint64_t>(record.count, std::uint64_t{1} << 32);
  return record;
}

// The approvers of the config `target`, or else of all configs, as a JSON member with a comma; "" if there are none.
std::string approvers_member(const ReviewedChange& change, const std::string& target) {
  std::set<std::string> names;
  if (const auto own = change.approvers.find(target); own != change.approvers.end()) {
    names.insert(own->second.begin(), own->second.end());
  } else {
    for (const auto& [key, users] : change.approvers)
      names.insert(users.begin(), users.end());
  }
  if (names.empty()) return {};
  return fmt::format(R"("approved_by":{},)", boost::json::serialize(boost::json::array(names.begin(), names.end())));
}

void add_touched(TouchedSet& touched, std::string_view action, std::string_view target) {
  const std::string_view kind = action.substr(0, action.find('.'));
  if (kind != "config" && kind != "draft" && kind != "gray" && kind != "release") return touched.add(kind, "", "");
  const KeyParts place = parts_of(target);
  if (place.application.empty()) return touched.set_unknown();
  touched.add(kind, place.environment, place.application);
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
          .message = audit_message("", command.workload()),
          .node = node_of(command)};
}

void ApplyContext::audit_change(const std::string& before, const std::string& after) {
  audit_change(action_, target_, before, after);
}

void ApplyContext::audit_change(AuditAction action, const std::string& target, const std::string& before,
                                const std::string& after) {
  std::string how;
  if (reviewed) how = fmt::format(R"({}"change_request":{})", approvers_member(*reviewed, target), reviewed->number);
  if (!command.emergency().empty()) {
    how += fmt::format(R"({}"emergency":true,"reason":{})", how.empty() ? "" : ",",
                       boost::json::serialize(boost::json::string(command.emergency())));
  }
  AuditRecord given = record();
  given.action = to_string(action);
  given.target = target;
  const AuditRecord change = within_archive_limits(std::move(given));
  const std::string extended = how.empty() ? std::string() : with_members(after, how);
  const std::string_view values = how.empty() ? after : extended;
  const std::string share = share_of_change(owner(), action, target, before, values);
  db.insert_later("audit", {++cursor.last_audit, milliseconds(change.time), change.actor, change.address,
                            change.request_id, change.action, change.target, change.outcome, change.message, before,
                            values, revision(), change.node, share});
  count_record(share);
  add_touched(cursor.changes.touched, change.action, target);
}

void ApplyContext::audit_unchanged() {
  audit_attempt(record(), share_of_attempt(owner()));
}

void ApplyContext::audit_refusal(const Error& error) {
  AuditRecord refusal = record();
  refusal.outcome = to_string(error.code);
  refusal.message = audit_message(error.message, command.workload());
  audit_attempt(refusal, share_of_attempt(owner()));
}

void ApplyContext::audit_attempt(const AuditRecord& record, const std::string& share) {
  const AuditRecord attempt = within_archive_limits(record);
  db.insert_later("attempt", {++cursor.last_audit, milliseconds(attempt.time), attempt.actor, attempt.address,
                              attempt.request_id, attempt.action, attempt.target, attempt.outcome, attempt.message,
                              attempt.after, attempt.count, attempt.node, share});
  count_record(share);
}

void ApplyContext::count_record(const std::string& share) {
  cursor.audit_shares.add(db, share, cursor.last_audit);
  if (share == kLastingShare) outcome.set_lasting_records(outcome.lasting_records() + 1);
}

ConfigKey key_of(const log::Key& key) {
  return {key.environment(), key.application(), key.cluster(), key.name()};
}

}  // namespace cc::state
