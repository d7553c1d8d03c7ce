// Revokes access through the regular command handlers, so whatever depends on a user or an access key ends with it.
#include "store/state/restore/access_control_snapshot.h"

#include <algorithm>
#include <array>

#include "base/crypto/crypto.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/commands/grant_change.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/errors.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/record_table.h"

namespace cc::state {
namespace {

std::map<std::string, AccessControlSnapshot::Account> read_accounts(Database& database) {
  std::map<std::string, AccessControlSnapshot::Account> result;
  for (RowCursor rows = database.query(
           "SELECT name, created, disabled, password_hash, group_names, disabled_by_directory, account FROM user");
       rows.next();)
    result[rows.get_string(0)] = {.created_at_ms = rows.get_int(1),
                                  .disabled = rows.get_bool(2),
                                  .password_hash = rows.get_string(3),
                                  .encoded_groups = rows.get_string(4),
                                  .disabled_by_directory = rows.get_bool(5),
                                  .external_id = rows.get_string(6)};
  return result;
}

std::set<AccessControlSnapshot::RoleGrant> read_role_grant_rows(RowCursor rows) {
  std::set<AccessControlSnapshot::RoleGrant> result;
  while (rows.next()) {
    result.insert(AccessControlSnapshot::RoleGrant{.grantee = rows.get_string(0),
                                                   .role = rows.get_string(1),
                                                   .environment = rows.get_string(2),
                                                   .application = rows.get_string(3),
                                                   .team = rows.get_string(4)});
  }
  return result;
}

std::set<AccessControlSnapshot::RoleGrant> read_role_grants(Database& database) {
  return read_role_grant_rows(database.query("SELECT user, role, environment, application, team FROM role_grant"));
}

std::set<AccessControlSnapshot::RoleGrant> read_team_grants(Database& database) {
  return read_role_grant_rows(database.query("SELECT holder, role, environment, application, team FROM team_grant"));
}

Grant to_grant(const AccessControlSnapshot::RoleGrant& row) {
  return {.role = parse_role(row.role).value_or(Role::unknown),
          .scope = {.environment = row.environment, .application = row.application, .team = row.team}};
}

std::set<AccessControlSnapshot::TeamMembership> read_team_members(Database& database) {
  std::set<AccessControlSnapshot::TeamMembership> result;
  for (RowCursor rows = database.query("SELECT team, is_group, name, admin FROM team_member"); rows.next();) {
    result.insert(AccessControlSnapshot::TeamMembership{.team = rows.get_string(0),
                                                        .is_group = rows.get_bool(1),
                                                        .member_name = rows.get_string(2),
                                                        .is_admin = rows.get_bool(3)});
  }
  return result;
}

std::map<std::string, AccessControlSnapshot::AccessKeyInfo> read_unrevoked_keys(Database& database) {
  std::map<std::string, AccessControlSnapshot::AccessKeyInfo> result;
  for (RowCursor rows = database.query("SELECT id, sealed, applications FROM access_key WHERE revoked = 0");
       rows.next();)
    result[rows.get_string(0)] = {.encrypted_key = rows.get_string(1), .encoded_applications = rows.get_string(2)};
  return result;
}

// Returns two hashes per subscription name. The second survives a key rotation, which changes the receiver's ciphertext
// but not the revision.
std::map<std::string, std::array<std::string, 2>> read_receiver_hashes(Database& database) {
  std::map<std::string, std::array<std::string, 2>> result;
  for (RowCursor rows =
           database.query("SELECT name, name || '/' || made || '/' || shows_values || '/' || hex(address) || "
                          "'/' || hex(secret), name || '/' || made || '/' || revision FROM subscription");
       rows.next();) {
    result[rows.get_string(0)] = {sha256_hex(rows.get_string_view(1)), sha256_hex(rows.get_string_view(2))};
  }
  return result;
}

std::set<std::uint64_t> read_change_numbers(Database& database, const std::string& state, bool only_sent_back = false) {
  return database.query_column<std::set<std::uint64_t>>("SELECT number FROM change WHERE state = ? AND sent_back >= ?",
                                                        state, only_sent_back);
}

std::string read_wrapped_keyring(Database& database) {
  return database.query_string("SELECT wrapped FROM keyring");
}

AccessControlSnapshot::RoleGrant full_admin_grant(const std::string& user) {
  return {.grantee = user, .role = "admin"};
}

// Bypasses ChangeGrant, which protects the last administrator. This is safe because ensure_administrator() runs
// afterwards.
void remove_revoked_grants(ApplyContext& context, const AccessControlSnapshot& snapshot,
                           const std::set<std::string>& deleted_users) {
  for (const AccessControlSnapshot::RoleGrant& grant : read_role_grants(context.db)) {
    if (snapshot.grants.contains(grant) && !deleted_users.contains(grant.grantee)) continue;
    context.db.execute(
        "DELETE FROM role_grant WHERE user = ? AND role = ? AND environment = ? AND application = ? AND team = ?",
        grant.grantee, grant.role, grant.environment, grant.application, grant.team);
    context.db.execute("UPDATE user SET revision = ? WHERE name = ?", context.get_or_assign_revision(), grant.grantee);
    context.audit_change(AuditAction::grant_revoke, grant.grantee, grant_to_audit_json(to_grant(grant)), "");
  }
}

// requires: all users of the state are in `snapshot`
Result<> ensure_administrator(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  const auto grants = read_role_grants(context.db);
  const auto accounts = read_accounts(context.db);
  for (const auto& [name, account] : accounts) {
    if (!account.disabled && !snapshot.accounts_by_name.at(name).disabled && grants.contains(full_admin_grant(name)))
      return {};
  }
  bool added = false;
  for (const auto& [name, account] : snapshot.accounts_by_name) {
    if (account.disabled || !snapshot.grants.contains(full_admin_grant(name))) continue;
    if (account.password_hash.empty() && !accounts.contains(name)) continue;  // a user of single sign-on
    added = true;
    log::PutUser user;
    user.set_name(name);
    user.set_password_hash(account.password_hash);
    user.set_disabled(false);
    TRYV(apply(context, user));
    log::ChangeGrant grant;
    grant.set_user(name);
    grant.set_role("admin");
    TRYV(apply(context, grant));
  }
  if (added) return {};
  return fail(errors::RestoreLeavesNoAdministrator{});
}

Result<> restrict_users(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  std::set<std::string> deleted;
  for (const auto& [name, account] : read_accounts(context.db)) {
    const auto found = snapshot.accounts_by_name.find(name);
    if (found == snapshot.accounts_by_name.end() || found->second.created_at_ms != account.created_at_ms)
      deleted.insert(name);
  }
  remove_revoked_grants(context, snapshot, deleted);
  for (const std::string& name : deleted) {
    log::DeleteUser op;
    op.set_name(name);
    TRYV(apply(context, op));
  }
  TRYV(ensure_administrator(context, snapshot));
  for (const auto& [name, account] : read_accounts(context.db)) {
    const AccessControlSnapshot::Account& newer = snapshot.accounts_by_name.at(name);
    log::PutUser op;
    op.set_name(name);
    if (newer.password_hash != account.password_hash) op.set_password_hash(newer.password_hash);
    if (newer.disabled && (!account.disabled || (account.disabled_by_directory && !newer.disabled_by_directory))) {
      op.set_disabled(true);
      op.set_disabled_by_directory(newer.disabled_by_directory);
    }
    if (newer.encoded_groups != account.encoded_groups) {
      const std::vector<std::string> remaining = LineListCodec::parse(newer.encoded_groups);
      log::PutUser::Groups& groups = *op.mutable_groups();
      for (const std::string& group : LineListCodec::parse(account.encoded_groups)) {
        if (std::ranges::binary_search(remaining, group)) groups.add_names(group);
      }
    }
    if (!op.password_hash().empty() || op.has_disabled() || op.has_groups()) TRYV(apply(context, op));
  }
  return {};
}

// Without a disabled row, an external user's next login would recreate the user as enabled.
Result<> add_disabled_external_users(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  const auto known = read_accounts(context.db);
  for (const auto& [name, account] : snapshot.accounts_by_name) {
    if (!account.disabled || account.disabled_by_directory || account.external_id.empty() || known.contains(name))
      continue;
    log::PutUser op;
    op.set_name(name);
    op.set_account(account.external_id);
    op.set_disabled(true);
    TRYV(apply(context, op));
  }
  return {};
}

Result<> restrict_teams(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  for (const AccessControlSnapshot::RoleGrant& grant : read_team_grants(context.db)) {
    if (snapshot.team_grants.contains(grant)) continue;
    log::ChangeTeamGrant op;
    op.set_team(grant.grantee);
    op.set_role(grant.role);
    scope_to_proto(to_grant(grant).scope, *op.mutable_scope());
    op.set_revoke(true);
    TRYV(apply(context, op));
  }
  const std::set<AccessControlSnapshot::RoleGrant> grants = read_team_grants(context.db);
  for (const AccessControlSnapshot::TeamMembership& member : read_team_members(context.db)) {
    if (snapshot.team_members.contains(member)) continue;
    AccessControlSnapshot::TeamMembership other = member;
    other.is_admin = !member.is_admin;
    const bool stays = snapshot.team_members.contains(other);
    if (stays && !member.is_admin) continue;
    log::ChangeTeamMember op;
    op.set_team(member.team);
    op.set_name(member.member_name);
    op.set_group(member.is_group);
    op.set_remove(!stays);
    for (const AccessControlSnapshot::RoleGrant& grant : grants) {
      if (grant.grantee != member.team) continue;
      log::ChangeTeamMember::CheckedGrant& checked = *op.add_checked_grants();
      checked.set_role(grant.role);
      scope_to_proto(to_grant(grant).scope, *checked.mutable_scope());
    }
    TRYV(apply(context, op));
  }
  return {};
}

Result<> restrict_applications(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  for (const Application& application : load_applications(context.db)) {
    log::PutApplication op;
    op.set_name(application.name);
    for (const std::string& environment : application.anonymous_read_environments) {
      if (!snapshot.anonymous_read_scopes.contains(environment + "/" + application.name))
        op.add_deny_anonymous_read(environment);
    }
    for (const std::string& environment : application.shared_secret_environments) {
      if (!snapshot.shared_secret_scopes.contains(environment + "/" + application.name))
        op.add_deny_shared_secrets(environment);
    }
    if (op.deny_anonymous_read_size() != 0 || op.deny_shared_secrets_size() != 0) TRYV(apply(context, op));
  }
  return {};
}

Result<> restrict_access_keys(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  for (const auto& [id, key] : read_unrevoked_keys(context.db)) {
    const auto found = snapshot.access_keys_by_id.find(id);
    if (found == snapshot.access_keys_by_id.end()) {
      log::RevokeAccessKey op;
      op.set_id(id);
      TRYV(apply(context, op));
    } else if (found->second != key) {
      // A rotation has encrypted it with another key, or one of its applications was deleted.
      context.db.execute("UPDATE access_key SET sealed = ?, applications = ? WHERE id = ?",
                         Blob{found->second.encrypted_key}, found->second.encoded_applications, id);
    }
  }
  return {};
}

Result<> restrict_subscriptions(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  for (const auto& [name, hashes] : read_receiver_hashes(context.db)) {
    if (snapshot.subscription_hashes.contains(hashes[0]) || snapshot.subscription_hashes.contains(hashes[1])) continue;
    log::DeleteSubscription op;
    op.set_name(name);
    TRYV(apply(context, op));
  }
  return {};
}

// Gives the verdict to the open changes that are among `numbers`.
Result<> replay_verdict(ApplyContext& context, const std::set<ChangeNumber>& numbers, const std::string& verdict) {
  const auto sent_back = read_change_numbers(context.db, "open", true);
  for (const ChangeNumber number : read_change_numbers(context.db, "open")) {
    if (!numbers.contains(number) || (verdict == "send_back" && sent_back.contains(number))) continue;
    log::ReviewChange op;
    op.set_number(number);
    op.set_verdict(verdict);
    op.set_text("as before the restore");
    TRYV(apply(context, op));
  }
  return {};
}

}  // namespace

AccessControlSnapshot read_access_control_snapshot(Database& database, Revision backup_revision) {
  AccessControlSnapshot snapshot{.accounts_by_name = read_accounts(database),
                                 .grants = read_role_grants(database),
                                 .access_keys_by_id = read_unrevoked_keys(database),
                                 .closed_changes = read_change_numbers(database, "closed"),
                                 .sent_back_changes = read_change_numbers(database, "open", true),
                                 .wrapped_keyring = read_wrapped_keyring(database),
                                 .team_members = read_team_members(database),
                                 .team_grants = read_team_grants(database)};
  // Do not use token_epoch: restoring an older backup raises it, although that backup has older passwords.
  for (RowCursor rows = database.query("SELECT name FROM user WHERE revision <= ?", backup_revision); rows.next();)
    snapshot.accounts_by_name.at(rows.get_string(0)).password_hash.clear();
  for (const auto& [name, hashes] : read_receiver_hashes(database))
    snapshot.subscription_hashes.insert(hashes.begin(), hashes.end());
  for (const Application& application : load_applications(database)) {
    for (const std::string& environment : application.anonymous_read_environments)
      snapshot.anonymous_read_scopes.insert(environment + "/" + application.name);
    for (const std::string& environment : application.shared_secret_environments)
      snapshot.shared_secret_scopes.insert(environment + "/" + application.name);
  }
  return snapshot;
}

Result<> restrict_access_to_snapshot(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  TRYV(restrict_users(context, snapshot));
  TRYV(add_disabled_external_users(context, snapshot));
  TRYV(restrict_teams(context, snapshot));
  TRYV(restrict_applications(context, snapshot));
  TRYV(restrict_access_keys(context, snapshot));
  TRYV(restrict_subscriptions(context, snapshot));
  TRYV(replay_verdict(context, snapshot.sent_back_changes, "send_back"));
  TRYV(replay_verdict(context, snapshot.closed_changes, "close"));
  if (!snapshot.wrapped_keyring.empty() && snapshot.wrapped_keyring != read_wrapped_keyring(context.db))
    put_keyring(context, snapshot.wrapped_keyring);
  return {};
}

}  // namespace cc::state
