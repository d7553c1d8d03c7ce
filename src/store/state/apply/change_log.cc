#include "store/state/apply/change_log.h"

#include <utility>

#include "store/state/apply/json_text.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

AuditAction logged_action(AuditAction command_action, const Release& release) {
  if (command_action == AuditAction::cluster_restore) return AuditAction::config_restore;
  if (release.rolled_back_from) return AuditAction::config_rollback;
  for (const AuditAction preserved :
       {AuditAction::config_rollback, AuditAction::config_import, AuditAction::gray_promote}) {
    if (command_action == preserved) return preserved;
  }
  return release.deleted ? AuditAction::config_delete : AuditAction::config_publish;
}

// Deletes the latest row of the gray release, and those of its group, if it is that of an automatic step.
void delete_automatic_step(Database& db, const log::ConfigAddress& address, const std::string& name) {
  Revision step = 0;
  if (RowCursor rows =
          db.query("SELECT revision, author = 'system' AND action = 'gray.change' AND failed_key = '' FROM change_log "
                   "INDEXED BY change_log_of_gray WHERE first_id = 0 AND gray_key = ? AND gray_name = ? "
                   "ORDER BY revision DESC LIMIT 1",
                   to_config_address(address).to_string(), name);
      rows.next() && rows.get_bool(1))
    step = rows.get_uint(0);
  if (step != 0) db.execute("DELETE FROM change_log WHERE revision = ?", step);
}

}  // namespace

void add_release_to_change_log(ApplyContext& context, const Release& release, std::uint64_t release_id) {
  const AuditAction action = logged_action(context.audit_action(), release);
  std::vector<ChangeLogEntry>& parts = context.change_log_entries;
  if (!parts.empty()) {
    ChangeLogEntry& last = parts.back();
    if (last.first_release_id != 0 && last.application == release.address.application &&
        last.environment == release.address.environment && last.action == action) {
      ++last.config_count;
      return;
    }
  }
  // In a migration, each release can have its own comment.
  const log::PublishConfigs& publishing = context.command.publish_configs();
  parts.push_back({.environment = release.address.environment,
                   .application = release.address.application,
                   .action = action,
                   .comment = publishing.migration().empty() ? release.comment : publishing.comment(),
                   .change_request_number = release.change_request_id,
                   .first_release_id = release_id});
}

void add_gray_release_to_change_log(ApplyContext& context, AuditAction action, const GrayRelease& gray,
                                    std::string_view comment) {
  std::string failure;
  if (action == AuditAction::gray_abandon) failure = context.command.end_gray_release().reason();
  if (context.command.has_step_gray_release() && gray.paused) failure = gray.problem;
  const ConfigAddressParts parts = split_config_address(gray.address);
  context.change_log_entries.push_back({.environment = std::string(parts.environment),
                                        .application = std::string(parts.application),
                                        .action = action,
                                        .comment = std::string(comment),
                                        .change_request_number = gray.change_request,
                                        .gray_config_address = gray.address,
                                        .gray_name = gray.name,
                                        .gray_basis_points = gray.rule.slot_count(),
                                        .failure_reason = std::move(failure)});
}

void write_change_log(ApplyContext& context) {
  if (context.change_log_entries.empty()) return;
  const log::Command& command = context.command;
  if (command.has_step_gray_release())
    delete_automatic_step(context.db, command.step_gray_release().address(), command.step_gray_release().name());
  if (command.end_gray_release().promote())
    delete_automatic_step(context.db, command.end_gray_release().address(), command.end_gray_release().name());
  for (std::uint64_t number = 0; const ChangeLogEntry& part : context.change_log_entries) {
    const std::string_view failed_address =
        part.failure_reason.empty() ? std::string_view("") : part.gray_config_address;
    context.db.defer_insert(
        "change_log",
        {context.get_or_assign_revision(), ++number, part.environment, part.application, command.time_ms(),
         context.author(), to_string(part.action), command.emergency_reason(), part.change_request_number,
         part.first_release_id, part.config_count, part.gray_config_address, part.gray_name, part.gray_basis_points,
         part.comment, failed_address, part.failure_reason, false});
  }
}

Result<> apply(ApplyContext& context, const log::RecordFailure& op) {
  const log::ConfigAddress& address = op.address();
  context.set_audit_action(AuditAction::release_fail, to_config_address(address).to_string());
  const auto current = find_latest_release(context, context.audit_target());
  if (!is_published(current) || current->revision != op.revision()) return {};
  // Anybody can cause an inconclusive mark, so it must not hide better evidence.
  const auto marked = context.db.execute(
      "UPDATE change_log SET failed_key = ?1, failure = ?2, inconclusive = ?3 WHERE environment = ?4 "
      "AND application = ?5 AND revision = ?6 AND (failed_key = '' OR inconclusive > ?3)",
      context.audit_target(), op.reason(), op.inconclusive(), address.environment(), address.application(),
      op.revision());
  if (marked == 0) return {};
  boost::json::object after{{"version", current->number}, {"revision", op.revision()}, {"reason", op.reason()}};
  if (op.inconclusive()) after["inconclusive"] = true;
  context.audit_change("", to_json_string(after));
  return {};
}

void purge_release_from_change_log(Database& db, std::uint64_t release_id, Revision revision) {
  // The releases of a revision have consecutive IDs, so checking both neighbors is enough.
  db.execute(
      "DELETE FROM change_log WHERE revision = ?2 "
      "AND ?2 IS NOT (SELECT revision FROM release WHERE id < ?1 ORDER BY id DESC LIMIT 1) "
      "AND ?2 IS NOT (SELECT revision FROM release WHERE id > ?1 ORDER BY id LIMIT 1)",
      release_id, revision);
}

void purge_gray_release_from_change_log(Database& db, Revision revision) {
  db.execute("DELETE FROM change_log WHERE revision = ? AND first_id = 0", revision);
}

void purge_orphaned_gray_changes(Database& db) {
  db.execute(
      "DELETE FROM change_log INDEXED BY change_log_of_gray WHERE first_id = 0 "
      "AND revision < (SELECT revision FROM audit ORDER BY id LIMIT 1)");
}

}  // namespace cc::state
