// The actions recorded in the audit log. Records, commands and the API identify an action by name, and a newer node may
// write names that are not listed here. AuditRecord::action is therefore a string, comparable with an AuditAction.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace cc {

// The most common ones come first, because the command line suggests the first near one. Reads are recorded only when
// they are refused, or reveal a secret. After a change run script/openapi: the console then does not compile until it
// has a text for each action.
// clang-format off
#define CC_AUDIT_ACTIONS(ACTION) \
  ACTION(config_publish, "config.publish") \
  ACTION(config_rollback, "config.rollback") \
  ACTION(config_delete, "config.delete") \
  ACTION(config_import, "config.import") \
  ACTION(import_mark, "import.mark") \
  ACTION(config_restore, "config.restore") \
  ACTION(config_reveal, "config.reveal") \
  ACTION(draft_save, "draft.save") \
  ACTION(draft_discard, "draft.discard") \
  ACTION(draft_promote, "draft.promote") \
  ACTION(change_open, "change.open") \
  ACTION(change_update, "change.update") \
  ACTION(change_comment, "change.comment") \
  ACTION(change_resolve, "change.resolve") \
  ACTION(change_unresolve, "change.unresolve") \
  ACTION(change_approve, "change.approve") \
  ACTION(change_send_back, "change.send_back") \
  ACTION(change_close, "change.close") \
  ACTION(change_schedule, "change.schedule") \
  ACTION(change_unschedule, "change.unschedule") \
  ACTION(change_start, "change.start") \
  ACTION(change_step, "change.step") \
  ACTION(change_wait, "change.wait") \
  ACTION(change_pause, "change.pause") \
  ACTION(change_resume, "change.resume") \
  ACTION(change_stop, "change.stop") \
  ACTION(change_publish, "change.publish") \
  ACTION(change_fail, "change.fail") \
  ACTION(change_roll_back, "change.roll_back") \
  ACTION(schema_put, "schema.put") \
  ACTION(schema_delete, "schema.delete") \
  ACTION(mapping_put, "mapping.put") \
  ACTION(mapping_delete, "mapping.delete") \
  ACTION(environment_keys_update, "environment_keys.update") \
  ACTION(subscription_create, "subscription.create") \
  ACTION(subscription_update, "subscription.update") \
  ACTION(subscription_delete, "subscription.delete") \
  ACTION(subscription_test, "subscription.test") \
  ACTION(subscription_retry, "subscription.retry") \
  ACTION(application_create, "application.create") \
  ACTION(application_update, "application.update") \
  ACTION(application_delete, "application.delete") \
  ACTION(cluster_create, "cluster.create") \
  ACTION(cluster_update, "cluster.update") \
  ACTION(cluster_delete, "cluster.delete") \
  ACTION(environment_create, "environment.create") \
  ACTION(environment_update, "environment.update") \
  ACTION(environment_delete, "environment.delete") \
  ACTION(login, "login") \
  ACTION(token_revoke, "token.revoke") \
  ACTION(authenticate, "authenticate") \
  ACTION(user_create, "user.create") \
  ACTION(user_update, "user.update") \
  ACTION(user_delete, "user.delete") \
  ACTION(user_password, "user.password") \
  ACTION(user_reset_password, "user.reset-password") \
  ACTION(user_unlock, "user.unlock") \
  ACTION(grant_add, "grant.add") \
  ACTION(grant_revoke, "grant.revoke") \
  ACTION(team_create, "team.create") \
  ACTION(team_update, "team.update") \
  ACTION(team_delete, "team.delete") \
  ACTION(team_add_member, "team.add_member") \
  ACTION(team_remove_member, "team.remove_member") \
  ACTION(team_grant, "team.grant") \
  ACTION(team_revoke, "team.revoke") \
  ACTION(team_rules, "team.rules") \
  ACTION(key_create, "key.create") \
  ACTION(key_revoke, "key.revoke") \
  ACTION(key_expiring, "key.expiring") \
  ACTION(node_add, "node.add") \
  ACTION(node_remove, "node.remove") \
  ACTION(node_promote, "node.promote") \
  ACTION(node_demote, "node.demote") \
  ACTION(node_transfer, "node.transfer") \
  ACTION(node_recover, "node.recover") \
  ACTION(initialize, "initialize") \
  ACTION(cluster_restore, "cluster.restore") \
  ACTION(archive_rebuild, "archive.rebuild") \
  ACTION(encryption_begin, "encryption.begin") \
  ACTION(encryption_rotate, "encryption.rotate") \
  ACTION(encryption_retire, "encryption.retire") \
  ACTION(encryption_share, "encryption.share") \
  ACTION(config_read, "config.read") \
  ACTION(config_list, "config.list") \
  ACTION(config_history, "config.history") \
  ACTION(config_diff, "config.diff") \
  ACTION(config_compare, "config.compare") \
  ACTION(config_check, "config.check") \
  ACTION(config_promote, "config.promote") \
  ACTION(config_emergency, "config.emergency") \
  ACTION(config_watch, "config.watch") \
  ACTION(config_export, "config.export") \
  ACTION(release_read, "release.read") \
  ACTION(revision_read, "revision.read") \
  ACTION(revision_watch, "revision.watch") \
  ACTION(draft_read, "draft.read") \
  ACTION(draft_list, "draft.list") \
  ACTION(change_read, "change.read") \
  ACTION(change_list, "change.list") \
  ACTION(schema_read, "schema.read") \
  ACTION(schema_list, "schema.list") \
  ACTION(schema_propose, "schema.propose") \
  ACTION(value_encrypt, "value.seal") \
  ACTION(mapping_list, "mapping.list") \
  ACTION(environment_keys_list, "environment_keys.list") \
  ACTION(subscription_put, "subscription.put") \
  ACTION(subscription_read, "subscription.read") \
  ACTION(subscription_list, "subscription.list") \
  ACTION(application_put, "application.put") \
  ACTION(application_read, "application.read") \
  ACTION(application_list, "application.list") \
  ACTION(cluster_put, "cluster.put") \
  ACTION(cluster_list, "cluster.list") \
  ACTION(environment_put, "environment.put") \
  ACTION(environment_read, "environment.read") \
  ACTION(environment_list, "environment.list") \
  ACTION(login_renew, "login.renew") \
  ACTION(logout, "logout") \
  ACTION(whoami, "whoami") \
  ACTION(user_list, "user.list") \
  ACTION(user_read, "user.read") \
  ACTION(team_put, "team.put") \
  ACTION(team_read, "team.read") \
  ACTION(team_list, "team.list") \
  ACTION(role_list, "role.list") \
  ACTION(key_list, "key.list") \
  ACTION(access_report, "access.report") \
  ACTION(instances_list, "instances.list") \
  ACTION(cluster_status, "cluster.status") \
  ACTION(cluster_checksum, "cluster.checksum") \
  ACTION(archive_status, "archive.status") \
  ACTION(archive_verify, "archive.verify") \
  ACTION(edge_status, "edge.status") \
  ACTION(encryption_status, "encryption.status") \
  ACTION(backup_list, "backup.list") \
  ACTION(metrics_read, "metrics.read") \
  ACTION(revision_list, "revision.list") \
  ACTION(audit_read, "audit.read") \
  ACTION(audit_record, "audit.record") \
  ACTION(audit_overflow, "audit.overflow") \
  ACTION(audit_remove, "audit.remove") \
  ACTION(request, "request")
// clang-format on

#define CC_ENUMERATOR(enumerator, name) enumerator,
enum class AuditAction : std::uint8_t { CC_AUDIT_ACTIONS(CC_ENUMERATOR) };
#undef CC_ENUMERATOR

#define CC_NAME(enumerator, name) name,
inline constexpr auto kAuditActionNames = std::to_array<std::string_view>({CC_AUDIT_ACTIONS(CC_NAME)});
#undef CC_NAME
#undef CC_AUDIT_ACTIONS

constexpr std::string_view to_string(AuditAction action) noexcept {
  return kAuditActionNames[static_cast<std::size_t>(action)];
}

constexpr bool operator==(std::string_view name, AuditAction action) noexcept {
  return name == to_string(action);
}

constexpr std::optional<AuditAction> find_audit_action(std::string_view name) noexcept {
  for (std::size_t i = 0; i < kAuditActionNames.size(); ++i) {
    if (kAuditActionNames[i] == name) return static_cast<AuditAction>(i);
  }
  return std::nullopt;
}

// Returns the part of the name after the dot, such as "approve". The events of a change and review verdicts use it.
constexpr std::string_view audit_action_verb(AuditAction action) noexcept {
  const std::string_view name = to_string(action);
  return name.substr(name.find('.') + 1);
}

// Returns the action that records a review with this verdict, or nullopt if the verdict is unknown.
constexpr std::optional<AuditAction> verdict_to_audit_action(std::string_view verdict) noexcept {
  using enum AuditAction;
  for (const AuditAction action :
       {change_comment, change_approve, change_send_back, change_close, change_resolve, change_unresolve}) {
    if (audit_action_verb(action) == verdict) return action;
  }
  return std::nullopt;
}

}  // namespace cc
