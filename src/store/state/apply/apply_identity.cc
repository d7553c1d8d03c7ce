// Handlers for users, grants, access keys, revoked tokens and cluster initialization.
#include <algorithm>
#include <set>
#include <span>

#include "model/name_mappings.h"
#include "model/roles.h"
#include "model/scope_message.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_values.h"
#include "store/state/apply/dependents.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/team_given_roles.h"
#include "store/state/changes/change_users.h"
#include "store/state/command_version.h"
#include "store/state/commands/grant_change.h"
#include "store/state/errors.h"
#include "store/state/tables/identity_rows.h"
#include "store/state/tables/record_table.h"

namespace cc::state {
namespace {

Result<User> require_user(ApplyContext& context, const std::string& name) {
  auto user = find_user(context.db, name);
  if (!user) return fail(errors::UserNotFound{.name = name});
  return *std::move(user);
}

// Another enabled user must keep all permissions. Teams and the roles that they gave do not count: a directory could
// empty them.
Result<> require_other_administrator(ApplyContext& context, const std::string& user) {
  const std::vector<std::string> administrators = context.db.query_column(
      "SELECT g.user FROM role_grant g JOIN user u ON u.name = g.user WHERE g.role = 'admin' AND g.environment = '' "
      "AND g.application = '' AND g.team = '' AND g.given_by = '' AND u.disabled = 0");
  if (administrators.size() != 1 || administrators.front() != user) return {};
  return fail(errors::LastAdministrator{.user = user});
}

void add_user(ApplyContext& context, const std::string& name, const std::string& display_name,
              const std::string& password_hash, bool disabled, const std::string& account = {}) {
  // Revisions are unique, so tokens of an earlier user with the same name stay invalid.
  const Revision token_epoch = context.get_or_assign_revision();
  context.db.execute("INSERT INTO user VALUES (?, ?, ?, ?, ?, ?, ?, ?, '', 0, 0, ?)", name, display_name,
                     Blob{password_hash}, disabled, context.command.time_ms(), token_epoch,
                     context.get_or_assign_revision(), account, account.empty() ? 0 : context.command.time_ms());
  context.apply_state.pending_changes.identity_changed = true;
}

void confirm_account(ApplyContext& context, const std::string& user) {
  context.db.execute("UPDATE user SET confirmed = ? WHERE name = ? AND account <> ''", context.command.time_ms(), user);
  context.apply_state.pending_changes.identity_changed = true;
}

void revoke_all_tokens(ApplyContext& context, const std::string& user) {
  context.db.execute("UPDATE user SET token_epoch = ? WHERE name = ?", context.get_or_assign_revision(), user);
  context.db.execute("DELETE FROM revoked_token WHERE user = ?", user);  // the new token epoch rejects them
  context.apply_state.pending_changes.identity_changed = true;
}

// Expired tokens are rejected anyway, and are not counted.
std::uint64_t count_revoked_tokens(ApplyContext& context, const std::string& user) {
  return context.db.query_uint("SELECT count(*) FROM revoked_token WHERE user = ? AND expires >= ?", user,
                               context.command.time_ms());
}

// All nodes keep all keys in memory, so users who are not administrators have a limit.
Result<> check_delegated_key_quota(ApplyContext& context) {
  constexpr std::uint64_t kMaxDelegatedKeys = 1000;
  const std::string& user = context.command.actor();
  TRYV(require_user(context, user));  // if the user was just deleted, nothing would revoke the key
  const std::uint64_t count = context.db.query_uint(
      "SELECT count(*) FROM access_key WHERE created_by = ? AND revoked = 0 AND (expires IS NULL OR expires > ?)", user,
      context.command.time_ms());
  if (count < kMaxDelegatedKeys) return {};
  return fail(errors::TooManyKeysOfUser{.user = user, .limit = kMaxDelegatedKeys});
}

// Audits the difference between `before` and the stored user.
void audit_user(ApplyContext& context, const std::string& name, const std::optional<User>& before) {
  audit_put(context, context.audit_action(), name, before, find_user(context.db, name).value_or(User{}));
}

// Returns what the audit log keeps of a user who is about to be deleted, with the teams that lose a member.
std::string describe_deleted_user(ApplyContext& context, User user) {
  if (!context.supports_command_version(kCommandVersion21)) {
    user.groups.clear();
    user.disabled_by_directory = false;
  }
  AuditValues values = to_audit_values(user);
  const std::vector<std::string> teams =
      context.db.query_column("SELECT team FROM team_member WHERE is_group = 0 AND name = ? ORDER BY team", user.name);
  if (!teams.empty()) {
    values.push_back({.name = "teams",
                      .value = boost::json::array(teams.begin(), teams.end()),
                      .command_version = kCommandVersion21});
  }
  return format_audit_values(context, values);
}

// Sorts and deduplicates the groups. Drops names that no team can use and the column cannot store.
std::vector<std::string> normalize_groups(const log::PutUser& op) {
  std::set<std::string> names;
  for (const std::string& name : op.groups().names()) {
    if (!name.empty() && !name.contains('\n')) names.insert(name);
  }
  return {names.begin(), names.end()};
}

void store_groups(ApplyContext& context, const std::string& user, const std::vector<std::string>& groups) {
  context.db.execute("UPDATE user SET group_names = ? WHERE name = ?", LineListCodec::write(groups), user);
  bump_owned_subscription_revisions(context, user);
}

}  // namespace

Result<> apply(ApplyContext& context, const log::InitializeCluster& op) {
  context.set_audit_action(AuditAction::initialize, op.cluster_id());
  if (!context.apply_state.position.cluster_id.empty()) return fail(errors::InstallationExists{});
  context.apply_state.position.cluster_id = op.cluster_id();
  context.apply_state.position.command_version = std::max(context.apply_state.position.command_version, op.version());
  if (!op.keyring().empty()) put_keyring(context, op.keyring());
  std::vector<std::string> environments(op.environments().begin(), op.environments().end());
  for (const log::PutMapping& mapping : op.mappings()) {
    if (mapping.kind() == to_string(NameMappingKind::nacos_namespace) &&
        std::ranges::count(environments, mapping.target()) == 0)
      environments.push_back(mapping.target());
  }
  for (const std::string& name : environments) {
    context.db.execute("INSERT OR IGNORE INTO environment (name, description, revision, created) VALUES (?, '', ?, ?)",
                       name, context.get_or_assign_revision(), context.command.time_ms());
  }
  for (const log::PutEnvironment& item : op.environment_details()) {
    context.db.execute("UPDATE environment SET ordinal = ?, color = ?, production = ? WHERE name = ?", item.order(),
                       item.color(), item.production(), item.name());
  }
  TRYV(apply(context, op.token_keys()));
  for (const log::PutMapping& mapping : op.mappings())
    store_name_mapping(context, mapping);
  add_user(context, op.admin_name(), "Administrator", op.admin_password_hash(), false);
  context.db.execute("INSERT INTO role_grant VALUES (?, 'admin', '', '', '', '')", op.admin_name());
  context.outcome.set_created(true);
  context.audit_change(
      "", to_json_string({{"administrator", op.admin_name()},
                          {"environments", boost::json::array(environments.begin(), environments.end())}}));
  return {};
}

Result<> apply(ApplyContext& context, const log::PutUser& op) {
  const auto before = find_user(context.db, op.name());
  context.set_audit_action(before && !op.create_only() ? AuditAction::user_update : AuditAction::user_create,
                           op.name());
  TRYV(check_credential_is_encrypted(context, op.password_hash()));
  if (!op.expected_account().empty() && (!before || before->external_account != op.expected_account() ||
                                         (before->disabled && !before->disabled_by_directory))) {
    return fail(errors::UserChangedMeanwhile{.user = op.name()});
  }
  if (op.has_expected_confirmed_ms() && (!before || before->confirmed_at != from_unix_ms(op.expected_confirmed_ms())))
    return fail(errors::UserChangedMeanwhile{.user = op.name()});
  if (!before) {
    const std::string& account = op.account();
    if (op.password_hash().empty() && account.empty())
      return fail(errors::CreatedUserWithoutPassword{.name = op.name()});
    if (!account.empty() && context.db.has_row("SELECT 1 FROM user WHERE account = ?", account))
      return fail(errors::ProviderAccountHasUser{});
    add_user(context, op.name(), op.display_name(), op.password_hash(), op.disabled(), account);
    if (!account.empty()) relink_sso_author(context.db, op.name(), account);
    context.outcome.set_created(true);
    const std::vector<std::string> first_groups = normalize_groups(op);
    if (!first_groups.empty()) store_groups(context, op.name(), first_groups);
    audit_user(context, op.name(), std::nullopt);
    return {};
  }
  if (op.create_only()) return fail(errors::UserExists{.name = op.name()});
  const bool new_password = !op.password_hash().empty() && op.password_hash() != before->password_hash;
  const std::string display_name = op.has_display_name() ? op.display_name() : before->display_name;
  const bool disabled = op.has_disabled() ? op.disabled() : before->disabled;
  const std::vector<std::string> groups = op.has_groups() ? normalize_groups(op) : before->groups;
  const bool by_directory = op.has_disabled() ? disabled && op.disabled_by_directory() : before->disabled_by_directory;
  if (!new_password && display_name == before->display_name && disabled == before->disabled &&
      groups == before->groups && by_directory == before->disabled_by_directory) {
    if (!op.confirm()) return context.accept_as_no_op();
    confirm_account(context, op.name());
    return {};
  }
  if (disabled && !before->disabled) {
    if (!by_directory) TRYV(require_other_administrator(context, op.name()));  // a person who has left keeps nothing
    add_user_dependents_to_outcome(context, op.name(), DeactivationReason::disabled);
  }
  context.db.execute(
      "UPDATE user SET display_name = ?, disabled = ?, disabled_by_directory = ?, revision = ? WHERE name = ?",
      display_name, disabled, by_directory, context.get_or_assign_revision(), op.name());
  if (new_password)
    context.db.execute("UPDATE user SET password_hash = ?, password_reset = 0 WHERE name = ?", Blob{op.password_hash()},
                       op.name());
  // An administrator who enables a user vouches for the account, or the leader would disable it again at once.
  if (op.confirm() || (!disabled && before->disabled)) confirm_account(context, op.name());
  if (groups != before->groups) store_groups(context, op.name(), groups);
  // Old tokens of a user must not become valid again when the user is enabled.
  if (new_password || (disabled && !before->disabled)) revoke_all_tokens(context, op.name());
  if (new_password || (!disabled && before->disabled))
    context.apply_state.pending_changes.unlocked_users.push_back(op.name());
  context.apply_state.pending_changes.identity_changed = true;
  audit_user(context, op.name(), before);
  if (groups != before->groups) end_roles_of_former_members(context);
  if (disabled && !before->disabled) deactivate_user_dependents(context, op.name(), DeactivationReason::disabled);
  if (!disabled && before->disabled) bump_owned_subscription_revisions(context, op.name());
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteUser& op) {
  context.set_audit_action(AuditAction::user_delete, op.name());
  TRY(const User before, require_user(context, op.name()));
  TRYV(require_other_administrator(context, op.name()));
  add_user_dependents_to_outcome(context, op.name(), DeactivationReason::deleted);
  const std::string values = describe_deleted_user(context, before);
  context.db.execute("DELETE FROM user WHERE name = ?", op.name());
  context.db.execute("DELETE FROM role_grant WHERE user = ?", op.name());
  context.db.execute(
      "UPDATE team SET revision = ? WHERE name IN (SELECT team FROM team_member WHERE is_group = 0 AND name = ?)",
      context.get_or_assign_revision(), op.name());
  context.db.execute("DELETE FROM team_member WHERE is_group = 0 AND name = ?", op.name());
  context.db.execute("DELETE FROM revoked_token WHERE user = ?", op.name());
  context.apply_state.pending_changes.identity_changed = true;
  context.audit_change(values, "");
  if (!before.external_account.empty()) record_deleted_sso_author(context.db, op.name(), before.external_account);
  deactivate_user_dependents(context, op.name(), DeactivationReason::deleted);
  return {};
}

Result<> apply(ApplyContext& context, const log::SetPassword& op) {
  context.set_audit_action(op.reset() ? AuditAction::user_reset_password : AuditAction::user_password, op.name());
  TRYV(check_credential_is_encrypted(context, op.password_hash()));
  TRY(const User before, require_user(context, op.name()));
  if (op.epoch() != 0 && op.epoch() != before.token_epoch) {
    return fail(errors::PasswordChangedMeanwhile{.user = op.name()});
  }
  if (op.reset() && before.disabled) {
    if (!before.disabled_by_directory) return fail(errors::ResetUserDisabled{.user = op.name()});
    // Otherwise nobody could log in once the identity provider is gone, and has let the last administrator expire.
    context.db.execute("UPDATE user SET disabled = 0, disabled_by_directory = 0 WHERE name = ?", op.name());
    confirm_account(context, op.name());
    bump_owned_subscription_revisions(context, op.name());
  }
  context.db.execute("UPDATE user SET password_hash = ?, password_reset = ?, revision = ? WHERE name = ?",
                     Blob{op.password_hash()}, op.reset() ? context.command.time_ms() : 0,
                     context.get_or_assign_revision(), op.name());
  revoke_all_tokens(context, op.name());
  context.apply_state.pending_changes.unlocked_users.push_back(op.name());
  if (op.reset() && before.disabled && context.supports_command_version(kCommandVersion21)) {
    audit_user(context, op.name(), before);  // The reset has also enabled the user.
  } else {
    context.audit_change("", to_json_string({{"password", "changed"}}));
  }
  return {};
}

Result<> apply(ApplyContext& context, const log::ChangeGrant& op) {
  context.set_audit_action(op.revoke() ? AuditAction::grant_revoke : AuditAction::grant_add, op.user());
  TRYV(require_user(context, op.user()));
  TRY(const Role role, parse_role(op.role()));
  const Grant grant{role, scope_from_proto(op.scope())};
  const bool exists = context.db.has_row(
      "SELECT 1 FROM role_grant WHERE user = ? AND role = ? AND environment = ? AND "
      "application = ? AND team = ?",
      op.user(), op.role(), grant.scope.environment, grant.scope.application, grant.scope.team);
  if (op.revoke()) {
    if (!exists) {
      return fail(errors::GrantNotFound{.user = op.user(), .role = op.role(), .scope = localize_scope(grant.scope)});
    }
    if (role == Role::admin && grant.scope == AccessScope{}) TRYV(require_other_administrator(context, op.user()));
    add_grant_dependents_to_outcome(context, op.user(), grant);
    context.db.execute(
        "DELETE FROM role_grant WHERE user = ? AND role = ? AND environment = ? AND application = ? AND team = ?",
        op.user(), op.role(), grant.scope.environment, grant.scope.application, grant.scope.team);
  } else {
    TRYV(check_scope_exists(context, grant.scope));
    const std::string given_by = find_giving_team(context, op.user(), grant.scope);
    // Someone whose right does not come from the team can make a role outlast the membership.
    if (exists && (!given_by.empty() || !is_given_by_team(context.db, op.user(), grant)))
      return context.accept_as_no_op();
    ensure_application(context, grant.scope.application);
    context.db.execute("REPLACE INTO role_grant VALUES (?, ?, ?, ?, ?, ?)", op.user(), op.role(),
                       grant.scope.environment, grant.scope.application, grant.scope.team, given_by);
    context.outcome.set_created(!exists);
  }
  context.db.execute("UPDATE user SET revision = ? WHERE name = ?", context.get_or_assign_revision(), op.user());
  if (role_allows(role, Permission::manage_applications)) bump_owned_subscription_revisions(context, op.user());
  context.apply_state.pending_changes.identity_changed = true;
  context.audit_change(op.revoke() ? grant_to_audit_json(grant) : "", op.revoke() ? "" : grant_to_audit_json(grant));
  return {};
}

Result<> apply(ApplyContext& context, const log::CreateAccessKey& op) {
  context.set_audit_action(AuditAction::key_create, op.id());
  TRYV(check_credential_is_encrypted(context, op.encrypted_text()));
  if (context.db.has_row("SELECT 1 FROM access_key WHERE id = ?", op.id()))
    return fail(errors::AccessKeyExists{.id = op.id()});
  if (!op.environment().empty()) TRYV(check_environment_exists(context, op.environment()));
  if (!op.team().empty()) TRYV(check_team_exists(context, op.team()));
  if (op.delegated()) TRYV(check_delegated_key_quota(context));
  for (const std::string& application : op.applications())
    TRYV(check_application_name(context, op.environment(), application));
  for (const std::string& application : op.applications())
    ensure_application(context, application);
  std::optional<std::int64_t> expires;
  if (op.expires_ms() != 0) expires = op.expires_ms();
  const bool secrets = op.role().empty() && !op.exclude_secrets();
  context.db.execute("INSERT INTO access_key VALUES (?, ?, ?, ?, ?, ?, ?, 0, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0, ?, ?)",
                     op.id(), op.secret_hash(), op.description(), LineListCodec::write(op.applications()),
                     op.environment(), LineListCodec::write(op.allowed_ips()), expires, context.find_responsible_user(),
                     context.command.time_ms(), context.get_or_assign_revision(), Blob{op.encrypted_text()},
                     op.role().empty() ? std::string("viewer") : op.role(), secrets, op.delegated(), op.name(),
                     !op.exclude_shared_secrets(), op.team());
  context.apply_state.pending_changes.identity_changed = true;
  context.outcome.set_created(true);
  context.outcome.set_id(op.id());
  for (AccessKey& key : load_access_keys(context.db, std::span(&op.id(), 1))) {
    if (key.created_by == context.command.actor()) key.created_by.clear();  // The record names its actor.
    audit_values(context, AuditAction::key_create, key.id, std::nullopt, to_audit_values(key));
  }
  return {};
}

Result<> apply(ApplyContext& context, const log::RevokeAccessKey& op) {
  context.set_audit_action(AuditAction::key_revoke, op.id());
  const std::vector<AccessKey> found = load_access_keys(context.db, std::span(&op.id(), 1));
  if (found.empty()) return fail(errors::AccessKeyNotFound{.id = op.id()});
  if (found.front().revoked) return context.accept_as_no_op();
  add_access_key_dependents_to_outcome(context, op.id());
  context.db.execute("UPDATE access_key SET revoked = 1, revision = ? WHERE id = ?", context.get_or_assign_revision(),
                     op.id());
  context.apply_state.pending_changes.identity_changed = true;
  audit_revocation(context, found.front());
  deactivate_access_key_dependents(context, op.id());
  return {};
}

Result<> apply(ApplyContext& context, const log::RevokeToken& op) {
  context.set_audit_action(AuditAction::token_revoke, op.user());
  context.db.execute("INSERT OR REPLACE INTO revoked_token VALUES (?, ?, ?, ?)", op.token_id(), op.user(),
                     op.expires_ms(), context.get_or_assign_revision());
  boost::json::object after{{"token_id", op.token_id()}};
  if (count_revoked_tokens(context, op.user()) > context.options.max_revoked_tokens_per_user) {
    revoke_all_tokens(context, op.user());
    after["all_tokens"] = "ended";
  } else {
    context.apply_state.pending_changes.revoked_tokens.push_back(
        {.id = op.token_id(), .expires_at = from_unix_ms(op.expires_ms())});
  }
  context.audit_change("", to_json_string(after));
  return {};
}

Result<> apply(ApplyContext& context, const log::PutTokenKeys& op) {
  context.db.execute("DELETE FROM token_key");
  for (const std::string& key : op.public_keys())
    context.db.execute("INSERT OR IGNORE INTO token_key VALUES (?)", key);
  context.apply_state.pending_changes.identity_changed = true;
  return {};
}

Result<> apply(ApplyContext& context, const log::RaiseVersion& op) {
  context.apply_state.position.command_version = std::max(context.apply_state.position.command_version, op.version());
  return {};
}

}  // namespace cc::state
