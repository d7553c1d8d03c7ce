// Stores the audit records that nodes create for logins, reveals and denied requests.
#include <algorithm>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_quotas.h"
#include "store/state/apply/json_text.h"
#include "store/state/commands/observer_commands.h"
#include "store/state/errors.h"
#include "store/state/tables/identity_rows.h"

namespace cc::state {
namespace {

void store_audit_record(ApplyContext& context, const log::RecordAudit::Record& record) {
  const bool is_done = record.outcome() == "done";
  const bool is_retained = is_done && record.action() != AuditAction::audit_overflow;
  context.audit_non_change(
      {.time = from_unix_ms(record.time_ms()),
       .actor = record.actor(),
       .client_ip = record.client_ip(),
       .request_id = record.request_id(),
       .action = record.action(),
       .target = record.target(),
       .outcome = record.outcome(),
       .message = record.message(),
       .after_json = record.release_number() == 0 ? "" : to_json_string({{"version", record.release_number()}}),
       .attempt_count = std::max<std::uint64_t>(record.count(), 1),
       .node = format_audit_node_name(context.command, record.forwarded_by())},
      is_retained ? std::string(kQuotaExemptAuditBucket)
                  : select_non_change_audit_bucket(record.owner().empty() ? record.actor() : record.owner()));
  if (is_done && record.action() == AuditAction::login)
    context.apply_state.pending_changes.logins.push_back({.user = record.actor(), .client_ip = record.client_ip()});
}

}  // namespace

// Skips the records that the state already has from the same journal.
Result<> apply(ApplyContext& context, const log::RecordAudit& op) {
  const std::string& user = op.unlocked_user();
  context.set_audit_action(user.empty() ? AuditAction::audit_record : AuditAction::user_unlock, user);
  if (!user.empty()) {
    if (!find_user(context.db, user)) return fail(errors::UserNotFound{.name = user});
    context.audit_non_change(context.make_audit_record(), std::string(kQuotaExemptAuditBucket));
    context.apply_state.pending_changes.unlocked_users.push_back(user);
  }
  const bool is_numbered = !op.journal().empty();
  std::uint64_t position = 0;  // the number of the last record that the state has from this journal
  if (is_numbered) {
    position = context.db.query_uint("SELECT number FROM journal_position WHERE node = ? AND journal = ?",
                                     context.command.proposer(), op.journal());
  }
  for (const auto& record : op.records()) {
    if (is_numbered && record.number() <= position) continue;
    position = record.number();
    store_audit_record(context, record);
  }
  if (is_numbered)
    context.db.execute("REPLACE INTO journal_position VALUES (?, ?, ?)", context.command.proposer(), op.journal(),
                       position);
  return {};
}

}  // namespace cc::state
