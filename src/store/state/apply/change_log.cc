#include "store/state/apply/change_log.h"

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
  parts.push_back({.environment = release.key.environment,
                   .application = release.key.application,
                   .action = action,
                   .comment = release.comment,
                   .change_request = release.change_request,
                   .first_id = id});
}

void log_gray_change(ApplyContext& context, AuditAction action, const GrayRelease& gray, std::string_view comment) {
  const KeyParts place = parts_of(gray.key);
  context.changed_parts.push_back({.environment = std::string(place.environment),
                                   .application = std::string(place.application),
                                   .action = action,
                                   .comment = std::string(comment),
                                   .change_request = gray.change_request,
                                   .gray_key = gray.key,
                                   .gray_name = gray.name,
                                   .gray_share = gray.rule.share()});
}

void write_change_log(ApplyContext& context) {
  const log::Command& command = context.command;
  for (std::uint64_t number = 0; const ChangedPart& part : context.changed_parts) {
    context.db.insert_later(
        "change_log", {context.revision(), ++number, part.environment, part.application, command.time_ms(),
                       command.actor(), to_string(part.action), command.emergency(), part.change_request, part.first_id,
                       part.configs, part.gray_key, part.gray_name, part.gray_share, part.comment});
  }
}

void forget_change_of_release(Database& db, std::uint64_t id, Revision revision) {
  // The releases of a revision are neighbours.
  db.run(
      "DELETE FROM change_log WHERE revision = ?2 "
      "AND ?2 IS NOT (SELECT revision FROM release WHERE id < ?1 ORDER BY id DESC LIMIT 1) "
      "AND ?2 IS NOT (SELECT revision FROM release WHERE id > ?1 ORDER BY id LIMIT 1)",
      id, revision);
}

void forget_gray_changes(Database& db) {
  db.run(
      "DELETE FROM change_log INDEXED BY change_log_of_gray WHERE first_id = 0 "
      "AND revision < (SELECT revision FROM audit ORDER BY id LIMIT 1)");
}

}  // namespace cc::state
