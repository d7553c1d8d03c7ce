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
#include "store/state/apply/audit_quotas.h"
#include "store/state/apply/json_text.h"
#include "store/state/commands/observer_commands.h"
#include "store/state/errors.h"

namespace cc::state {
namespace {

// The archive takes the records in their order, so one that PostgreSQL refuses would stop it for ever. Each record is
// stored through this function.
AuditRecord clamp_to_archive_limits(AuditRecord record) {
  const auto limit = [](std::string& text, std::size_t max_bytes) {
    if (text.size() > max_bytes || text.contains('\0') || find_invalid_utf8(text) != std::string_view::npos)
      text = escape_unprintable(text, max_bytes);
  };
  // One index has these four, and its rows have at most 2,704 bytes.
  limit(record.actor, 320);
  limit(record.action, 64);
  limit(record.outcome, 64);
  limit(record.target, 2000);
  for (std::string* text : {&record.client_ip, &record.request_id, &record.node})
    limit(*text, 512);
  limit(record.message, 4096);
  constexpr Timestamp kMaxTime = std::chrono::sys_days(std::chrono::year(9999) / 1 / 1);
  record.time = std::clamp(record.time, Timestamp{}, kMaxTime);
  record.count = std::min<std::uint64_t>(record.count, std::uint64_t{1} << 32);
  return record;
}

// The approvers of the config `target`, or else of all configs, as a JSON member with a comma; "" if there are none.
std::string format_approvers_member(const ChangeRequestReview& change, const std::string& target) {
  std::set<std::string> names;
  if (const auto it = change.approvers.find(target); it != change.approvers.end()) {
    names.insert(it->second.begin(), it->second.end());
  } else {
    for (const auto& [address, users] : change.approvers)
      names.insert(users.begin(), users.end());
  }
  if (names.empty()) return {};
  return fmt::format(R"("approved_by":{},)", boost::json::serialize(boost::json::array(names.begin(), names.end())));
}

void add_touched(ChangedResourceSet& touched, std::string_view action, std::string_view target) {
  const std::string_view kind = action.substr(0, action.find('.'));
  if (kind != "config" && kind != "draft" && kind != "gray" && kind != "release") return touched.add(kind, "", "");
  const AddressParts parts = split_address(target);
  if (parts.application.empty()) return touched.mark_all_changed();
  touched.add(kind, parts.environment, parts.application);
}

}  // namespace

ApplyContext::ApplyContext(Database& database, ApplyCursor& apply_cursor, const Options& state_options, const log::Command& log_command)
    : db(database), cursor(apply_cursor), options(state_options), command(log_command) {}

Revision ApplyContext::revision() {
  if (revision_ == 0) {
    revision_ = ++cursor.position.revision;
    cursor.changes.revision = revision_;
  }
  return revision_;
}

std::unexpected<Error> ApplyContext::reject_as_outdated(const LocalizedMessage& change) {
  outdated = true;
  return fail(errors::Outdated{.change = change}, R"({"outdated":true})");
}

void ApplyContext::set_action(AuditAction action, std::string target) {
  action_ = action;
  target_ = std::move(target);
}

AuditRecord ApplyContext::make_audit_record() const {
  return {.time = now(),
          .actor = command.actor(),
          .client_ip = command.client_ip(),
          .request_id = command.request_id(),
          .action = std::string(to_string(action_)),
          .target = target_,
          .outcome = "done",
          .message = format_audit_message("", command.workload()),
          .node = format_audit_node(command)};
}

void ApplyContext::audit_change(const std::string& before, const std::string& after) {
  audit_change(action_, target_, before, after);
}

void ApplyContext::audit_change(AuditAction action, const std::string& target, const std::string& before,
                                const std::string& after) {
  std::string extra_members;
  if (review) extra_members = fmt::format(R"({}"change_request":{})", format_approvers_member(*review, target), review->number);
  if (!command.emergency_reason().empty()) {
    extra_members += fmt::format(R"({}"emergency":true,"reason":{})", extra_members.empty() ? "" : ",",
                       boost::json::serialize(boost::json::string(command.emergency_reason())));
  }
  AuditRecord raw = make_audit_record();
  raw.action = to_string(action);
  raw.target = target;
  const AuditRecord change = clamp_to_archive_limits(std::move(raw));
  const std::string extended = extra_members.empty() ? std::string() : append_json_members(after, extra_members);
  const std::string_view values = extra_members.empty() ? after : extended;
  const std::string bucket = select_change_bucket(owner(), action, target, before, values);
  db.defer_insert("audit", {++cursor.last_audit_id, to_unix_ms(change.time), change.actor, change.client_ip,
                            change.request_id, change.action, change.target, change.outcome, change.message, before,
                            values, revision(), change.node, bucket});
  count_record(bucket);
  add_touched(cursor.changes.touched, change.action, target);
}

void ApplyContext::audit_unchanged() {
  audit_attempt(make_audit_record(), select_attempt_bucket(owner()));
}

void ApplyContext::audit_rejection(const Error& error) {
  AuditRecord rejection = make_audit_record();
  rejection.outcome = to_string(error.code);
  rejection.message = format_audit_message(error.message, command.workload());
  audit_attempt(rejection, select_attempt_bucket(owner()));
}

void ApplyContext::audit_attempt(const AuditRecord& record, const std::string& bucket) {
  const AuditRecord attempt = clamp_to_archive_limits(record);
  db.defer_insert("attempt", {++cursor.last_audit_id, to_unix_ms(attempt.time), attempt.actor, attempt.client_ip,
                              attempt.request_id, attempt.action, attempt.target, attempt.outcome, attempt.message,
                              attempt.after, attempt.count, attempt.node, bucket});
  count_record(bucket);
}

void ApplyContext::count_record(const std::string& bucket) {
  cursor.audit_quotas.add(db, bucket, cursor.last_audit_id);
  if (bucket == kRetainedAuditBucket) outcome.set_retained_audit_records(outcome.retained_audit_records() + 1);
}

ConfigAddress to_config_address(const log::ConfigAddress& address) {
  return {address.environment(), address.application(), address.cluster(), address.name()};
}

}  // namespace cc::state
