#include "store/state/apply/change_log.h"

#include <utility>

#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"

namespace cc::state {
namespace {

AuditAction logged_action(AuditAction of_command, const Release& release) {
  if (of_command == AuditAction::cluster_restore) return AuditAction::config_restore;
  if (release.rolled_back_from) return AuditAction::config_rollback;
  for (const AuditAction own : {AuditAction::config_rollback, AuditAction::config_import, AuditAction::gray_promote}) {
    if (of_command == own) return own;
  }
  return release.deleted ? AuditAction::config_delete : AuditAction::config_publish;
}

// Deletes the newest row of the gray release, and those of its group, if it is that of an automatic step.
void forget_automatic_step(Database& db, const log::Key& key, const std::string& name) {
  Revision step = 0;
  if (Rows rows =
          db.query("SELECT revision, author = 'system' AND action = 'gray.change' AND failed_key = '' FROM change_log "
                   "INDEXED BY change_log_of_gray WHERE first_id = 0 AND gray_key = ? AND gray_name = ? "
                   "ORDER BY revision DESC LIMIT 1",
                   key_of(key).to_string(), name);
      rows.next() && rows.flag(1))
    step = rows.number(0);
  if (step != 0) db.run("DELETE FROM change_log WHERE revision = ?", step);
}

}  // namespace

void log_release(ApplyContext& context, const Release& release, std::uint64_t id) {
  const AuditAction action = logged_action(context.action(), release);
  std::vector<ChangedPart>& parts = context.changed_parts;
  if (!parts.empty()) {
    ChangedPart& last = parts.back();
    if (last.first_id != 0 && last.application == release.key.application &&
        last.environment == release.key.environment && last.action == action) {
      ++last.configs;
      return;
    }
  }
  // In a migration, each release can have its own comment.
  const log::PublishConfigs& publishing = context.command.publish_configs();
  parts.push_back({.environment = release.key.environment,
                   .application = release.key.application,
                   .action = action,
                   .comment = publishing.migration().empty() ? release.comment : publishing.comment(),
                   .change_request = release.change_request,
                   .first_id = id});
}

void log_gray_change(ApplyContext& context, AuditAction action, const GrayRelease& gray, std::string_view comment) {
  std::string failure;
  if (action == AuditAction::gray_abandon) failure = context.command.end_gray_release().reason();
  if (context.command.has_step_gray_release() && gray.held) failure = gray.problem;
  const KeyParts place = parts_of(gray.key);
  context.changed_parts.push_back({.environment = std::string(place.environment),
                                   .application = std::string(place.application),
                                   .action = action,
                                   .comment = std::string(comment),
                                   .change_request = gray.change_request,
                                   .gray_key = gray.key,
                                   .gray_name = gray.name,
                                   .gray_share = gray.rule.share(),
                                   .failure = std::move(failure)});
}

void write_change_log(ApplyContext& context) {
  if (context.changed_parts.empty()) return;
  const log::Command& command = context.command;
  if (command.has_step_gray_release())
    forget_automatic_step(context.db, command.step_gray_release().key(), command.step_gray_release().name());
  if (command.end_gray_release().promote())
    forget_automatic_step(context.db, command.end_gray_release().key(), command.end_gray_release().name());
  for (std::uint64_t number = 0; const ChangedPart& part : context.changed_parts) {
    const std::string_view failed_key = part.failure.empty() ? std::string_view("") : part.gray_key;
    context.db.insert_later(
        "change_log",
        {context.revision(), ++number, part.environment, part.application, command.time_ms(), context.author(),
         to_string(part.action), command.emergency(), part.change_request, part.first_id, part.configs, part.gray_key,
         part.gray_name, part.gray_share, part.comment, failed_key, part.failure, false});
  }
}

Result<> apply(ApplyContext& context, const log::RecordFailure& what) {
  const log::Key& key = what.key();
  context.set_action(AuditAction::release_fail, key_of(key).to_string());
  const auto current = find_latest_release(context, context.target());
  if (!published(current) || current->revision != what.revision()) return {};
  // Anybody can cause an inconclusive mark, so it must not hide better evidence.
  const auto marked = context.db.run(
      "UPDATE change_log SET failed_key = ?1, failure = ?2, inconclusive = ?3 WHERE environment = ?4 "
      "AND application = ?5 AND revision = ?6 AND (failed_key = '' OR inconclusive > ?3)",
      context.target(), what.reason(), what.inconclusive(), key.environment(), key.application(), what.revision());
  if (marked == 0) return {};
  boost::json::object after{{"version", current->version}, {"revision", what.revision()}, {"reason", what.reason()}};
  if (what.inconclusive()) after["inconclusive"] = true;
  context.audit_change("", json_text(after));
  return {};
}

void forget_change_of_release(Database& db, std::uint64_t id, Revision revision) {
  // The releases of a revision are neighbours.
  db.run(
      "DELETE FROM change_log WHERE revision = ?2 "
      "AND ?2 IS NOT (SELECT revision FROM release WHERE id < ?1 ORDER BY id DESC LIMIT 1) "
      "AND ?2 IS NOT (SELECT revision FROM release WHERE id > ?1 ORDER BY id LIMIT 1)",
      id, revision);
}

void forget_gray_change(Database& db, Revision revision) {
  db.run("DELETE FROM change_log WHERE revision = ? AND first_id = 0", revision);
}

void forget_gray_changes(Database& db) {
  db.run(
      "DELETE FROM change_log INDEXED BY change_log_of_gray WHERE first_id = 0 "
      "AND revision < (SELECT revision FROM audit ORDER BY id LIMIT 1)");
}

}  // namespace cc::state
