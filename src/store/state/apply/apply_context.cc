#include "store/state/apply/apply_context.h"

#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <fmt/format.h>

#include "model/workload_rule.h"
#include "store/state/apply/audit_shares.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/observer_commands.h"
#include "store/state/errors.h"

namespace cc::state {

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
  if (reviewed) how = fmt::format(R"("change_request":{})", reviewed->number);
  if (!command.emergency().empty()) {
    how += fmt::format(R"({}"emergency":true,"reason":{})", how.empty() ? "" : ",",
                       boost::json::serialize(boost::json::string(command.emergency())));
  }
  const std::string message = audit_message("", command.workload());
  const std::string extended = how.empty() ? std::string() : with_members(after, how);
  const std::string_view values = how.empty() ? after : extended;
  const std::string share = share_of_change(owner(), action, target, before, values);
  db.insert_later("audit", {++cursor.last_audit, command.time_ms(), command.actor(), command.address(),
                            command.request_id(), to_string(action), target, std::string_view("done"), message, before,
                            values, revision(), node_of(command), share});
  count_record(share);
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
  db.insert_later("attempt", {++cursor.last_audit, milliseconds(record.time), record.actor, record.address,
                              record.request_id, record.action, record.target, record.outcome, record.message,
                              record.after, record.count, record.node, share});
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
