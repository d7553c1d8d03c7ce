#include "store/state/apply/apply_context.h"

#include <algorithm>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "model/workload_rule.h"
#include "store/state/apply/audit_quotas.h"
#include "store/state/apply/json_text.h"
#include "store/state/command_version.h"
#include "store/state/commands/observer_commands.h"
#include "store/state/errors.h"

namespace cc::state {
namespace {

// Every audit record passes through here. The archive writes records in order, so one that PostgreSQL rejects would
// block it forever.
AuditRecord clamp_to_archive_limits(AuditRecord record) {
  const auto limit = [](std::string& text, std::size_t max_bytes) {
    if (text.size() > max_bytes || text.contains('\0') || find_invalid_utf8(text) != std::string_view::npos)
      text = escape_unprintable(text, max_bytes);
  };
  // These four columns share a PostgreSQL index, whose entries are limited to 2,704 bytes.
  limit(record.actor, 320);
  limit(record.action, 64);
  limit(record.outcome, 64);
  limit(record.target, 2000);
  for (std::string* text : {&record.client_ip, &record.request_id, &record.node})
    limit(*text, 512);
  limit(record.message, 4096);
  constexpr Timestamp kMaxTime = std::chrono::sys_days(std::chrono::year(9999) / 1 / 1);
  record.time = std::clamp(record.time, Timestamp{}, kMaxTime);
  record.attempt_count = std::min<std::uint64_t>(record.attempt_count, std::uint64_t{1} << 32);
  return record;
}

// Returns the JSON members that name the change, and the approvers of its edit of the config `target`.
std::string format_change_members(const Change& change, const std::string& target) {
  std::string members = fmt::format(R"("change":{})", change.number);
  const Edit* const edit = change.find_edit(ConfigAddress::from_parts(split_config_address(target)));
  if (edit == nullptr || edit->approvals.empty()) return members;
  const boost::json::array names(edit->approvals.begin(), edit->approvals.end());
  return fmt::format(R"("approved_by":{},{})", boost::json::serialize(names), members);
}

void add_touched(ChangedResourceSet& touched, std::string_view action, std::string_view target) {
  const std::string_view kind = action.substr(0, action.find('.'));
  if (kind != "config" && kind != "draft" && kind != "change") return touched.add(kind, "", "");
  const ConfigAddressParts parts = split_config_address(target);
  if (parts.application.empty()) return touched.mark_everything_changed();
  touched.add(kind, parts.environment, parts.application);
}

}  // namespace

ApplyContext::ApplyContext(Database& database, ApplyState& apply_cursor, const StateOptions& state_options,
                           const log::Command& log_command)
    : db(database), apply_state(apply_cursor), options(state_options), command(log_command) {}

Revision ApplyContext::get_or_assign_revision() {
  if (revision_ == 0) {
    revision_ = ++apply_state.position.revision;
    apply_state.pending_changes.revision = revision_;
  }
  return revision_;
}

std::unexpected<Error> ApplyContext::reject_as_outdated(const LocalizedMessage& reason) {
  is_command_outdated = true;
  return fail(errors::Outdated{.change = reason}, R"({"outdated":true})");
}

std::string ApplyContext::find_responsible_user() const {
  const std::string key(parse_access_key_actor(command.actor()).id);
  return key.empty() ? command.actor() : db.query_string("SELECT created_by FROM access_key WHERE id = ?", key);
}

void ApplyContext::set_audit_action(AuditAction action, std::string target) {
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
          .node = format_audit_node_name(command)};
}

void ApplyContext::audit_change(const std::string& before_json, const std::string& after_json) {
  audit_change(action_, target_, before_json, after_json);
}

void ApplyContext::audit_change(AuditAction action, const std::string& target, const std::string& before_json,
                                const std::string& after_json) {
  std::string extra_members = staged_change == nullptr ? "" : format_change_members(*staged_change, target);
  if (!command.emergency_reason().empty()) {
    extra_members += fmt::format(R"({}"emergency":true,"reason":{})", extra_members.empty() ? "" : ",",
                                 boost::json::serialize(boost::json::string(command.emergency_reason())));
  }
  if (is_writing_quick_rollback && (action == AuditAction::config_rollback || action == AuditAction::config_delete))
    extra_members += fmt::format(R"({}"quick_rollback":true)", extra_members.empty() ? "" : ",");
  AuditRecord raw = make_audit_record();
  raw.action = to_string(action);
  raw.target = target;
  const AuditRecord change = clamp_to_archive_limits(std::move(raw));
  const std::string extended = extra_members.empty() ? std::string() : append_json_members(after_json, extra_members);
  const std::string_view values = extra_members.empty() ? after_json : extended;
  const std::string quota_bucket = select_change_audit_bucket(quota_owner(), action, target, before_json, values);
  db.defer_insert("audit", {++apply_state.last_audit_id, to_unix_ms(change.time), change.actor, change.client_ip,
                            change.request_id, change.action, change.target, change.outcome, change.message,
                            before_json, values, get_or_assign_revision(), change.node, quota_bucket});
  charge_audit_quota(quota_bucket);
  add_touched(apply_state.pending_changes.changed_resources, change.action, target);
}

std::string ApplyContext::add_audit_authors(std::string after_json, const std::string& author) const {
  const auto add = [&](std::string_view member, const std::string& name) {
    if (name.empty() || name == command.actor() || !supports_command_version(kCommandVersion21)) return;
    after_json = append_json_members(
        after_json, fmt::format(R"("{}":{})", member, boost::json::serialize(boost::json::string(name))));
  };
  add("author", author);
  add("on_behalf_of", on_behalf_of);
  return after_json;
}

void ApplyContext::audit_no_op() {
  audit_non_change(make_audit_record(), select_non_change_audit_bucket(quota_owner()));
}

Result<> ApplyContext::accept_as_no_op() {
  audit_no_op();
  return {};
}

void ApplyContext::audit_rejection(const Error& error) {
  AuditRecord rejection = make_audit_record();
  rejection.outcome = to_string(error.code);
  rejection.message = format_audit_message(error.message, command.workload());
  audit_non_change(rejection, select_non_change_audit_bucket(quota_owner()));
}

void ApplyContext::audit_non_change(const AuditRecord& record, const std::string& quota_bucket) {
  const AuditRecord attempt = clamp_to_archive_limits(record);
  db.defer_insert("attempt", {++apply_state.last_audit_id, to_unix_ms(attempt.time), attempt.actor, attempt.client_ip,
                              attempt.request_id, attempt.action, attempt.target, attempt.outcome, attempt.message,
                              attempt.after_json, attempt.attempt_count, attempt.node, quota_bucket});
  charge_audit_quota(quota_bucket);
}

void ApplyContext::charge_audit_quota(const std::string& quota_bucket) {
  apply_state.audit_quotas.track_record(db, quota_bucket, apply_state.last_audit_id);
  if (quota_bucket == kQuotaExemptAuditBucket) outcome.set_retained_audit_records(outcome.retained_audit_records() + 1);
}

ConfigAddress to_config_address(const log::ConfigAddress& address) {
  return {address.environment(), address.application(), address.cluster(), address.name()};
}

}  // namespace cc::state
