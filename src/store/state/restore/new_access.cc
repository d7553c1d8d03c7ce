// Revokes access through the regular command handlers, so whatever depends on a user or an access key ends with it.
#include "store/state/restore/new_access.h"

#include <algorithm>
#include <array>

#include "base/crypto/crypto.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/commands/grant_change.h"
#include "store/state/sqlite/database.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/record_table.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {
namespace {

std::map<std::string, AccessControlSnapshot::Account> read_accounts(Database& database) {
  std::map<std::string, AccessControlSnapshot::Account> result;
  for (RowCursor rows = database.query("SELECT name, created, disabled, group_names FROM user"); rows.next();)
    result[rows.get_string(0)] = {
        .created_at_ms = rows.get_int(1), .disabled = rows.get_bool(2), .encoded_groups = rows.get_string(3)};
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

std::set<std::string> read_unrevoked_keys(Database& database) {
  return database.query_column<std::set<std::string>>("SELECT id FROM access_key WHERE revoked = 0");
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

// The present's administrators may be the intruder, so the way back in is `user reset-password` on a node's machine.
Result<bool> ensure_administrator(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  const auto grants = read_role_grants(context.db);
  for (const auto& [name, account] : read_accounts(context.db)) {
    if (grants.contains({.grantee = name, .role = "admin"}) && !account.disabled &&
        !snapshot.accounts_by_name.at(name).disabled)
      return false;
  }
  context.db.execute(
      "REPLACE INTO user (name, display_name, password_hash, disabled, created, token_epoch, revision) "
      "VALUES ('admin', '', x'', 0, ?1, ?2, ?2)",
      to_unix_ms(context.now()), context.get_or_assign_revision());
  log::ChangeGrant grant;
  grant.set_user("admin");
  grant.set_role("admin");
  TRYV(apply(context, grant));
  return true;
}

Result<bool> restrict_users(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  std::set<std::string> added;
  for (const auto& [name, account] : read_accounts(context.db)) {
    const auto found = snapshot.accounts_by_name.find(name);
    if (found == snapshot.accounts_by_name.end() || found->second.created_at_ms != account.created_at_ms)
      added.insert(name);
  }
  remove_revoked_grants(context, snapshot, added);
  TRY(const bool has_new_administrator, ensure_administrator(context, snapshot));
  for (const auto& [name, account] : read_accounts(context.db)) {
    if (has_new_administrator && name == "admin") continue;
    if (added.contains(name)) {
      // Without its row, the next single sign-on would create a disabled user again, enabled.
      if (account.disabled) continue;
      log::DeleteUser op;
      op.set_name(name);
      TRYV(apply(context, op));
      continue;
    }
    const AccessControlSnapshot::Account& earlier = snapshot.accounts_by_name.at(name);
    log::PutUser op;
    op.set_name(name);
    if (earlier.disabled && !account.disabled) op.set_disabled(true);
    if (earlier.encoded_groups != account.encoded_groups) {
      const std::vector<std::string> remaining = LineListCodec::parse(earlier.encoded_groups);
      log::PutUser::Groups& groups = *op.mutable_groups();
      for (const std::string& group : LineListCodec::parse(account.encoded_groups)) {
        if (std::ranges::binary_search(remaining, group)) groups.add_names(group);
      }
    }
    if (op.has_disabled() || op.has_groups()) TRYV(apply(context, op));
  }
  return has_new_administrator;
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
  const auto existing = [&](const std::string& team) { return find_team(context.db, team) ? team : std::string(); };
  for (const Application& application : load_applications(context.db)) {
    const auto found = snapshot.applications.find(application.name);
    // A new application has no contents, so its team gives access to nothing, and its rules should stay.
    const Application earlier =
        found != snapshot.applications.end() ? found->second : Application{.team = application.team};
    log::PutApplication op;
    op.set_name(application.name);
    op.set_update_only(true);  // so that it does not declare the application
    for (const std::string& environment : application.anonymous_read_environments) {
      if (std::ranges::count(earlier.anonymous_read_environments, environment) == 0)
        op.add_deny_anonymous_read(environment);
    }
    for (const std::string& environment : application.shared_secret_environments) {
      if (std::ranges::count(earlier.shared_secret_environments, environment) == 0)
        op.add_deny_shared_secrets(environment);
    }
    if (!application.team.empty() && application.team != earlier.team) op.set_team(existing(earlier.team));
    for (const auto& [config, team] : application.config_teams) {
      const auto owner = earlier.config_teams.find(config);
      if (owner != earlier.config_teams.end() && owner->second == team) continue;
      log::PutApplication::ConfigTeam& entry = *op.add_config_teams();
      entry.set_config(config);
      entry.set_team(owner == earlier.config_teams.end() ? "" : existing(owner->second));
    }
    if (op.deny_anonymous_read_size() + op.deny_shared_secrets_size() + op.config_teams_size() != 0 || op.has_team())
      TRYV(apply(context, op));
  }
  return {};
}

void restrict_environments(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  for (const Environment& environment : load_environments(context.db)) {
    if (!environment.anonymous_read || snapshot.open_environments.contains(environment.name)) continue;
    Environment closed = environment;
    closed.anonymous_read = false;
    store_environment(context, environment, closed);
  }
}

Result<> restrict_access_keys(ApplyContext& context, const AccessControlSnapshot& snapshot) {
  for (const std::string& id : read_unrevoked_keys(context.db)) {
    if (snapshot.access_key_ids.contains(id)) continue;
    log::RevokeAccessKey op;
    op.set_id(id);
    TRYV(apply(context, op));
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

}  // namespace

AccessControlSnapshot read_access_control_snapshot(Database& database) {
  AccessControlSnapshot snapshot{.accounts_by_name = read_accounts(database),
                                 .grants = read_role_grants(database),
                                 .access_key_ids = read_unrevoked_keys(database),
                                 .team_members = read_team_members(database),
                                 .team_grants = read_team_grants(database)};
  for (const auto& [name, hashes] : read_receiver_hashes(database))
    snapshot.subscription_hashes.insert(hashes.begin(), hashes.end());
  for (const Application& application : load_applications(database))
    snapshot.applications.emplace(application.name, application);
  snapshot.open_environments =
      database.query_column<std::set<std::string>>("SELECT name FROM environment WHERE anonymous_read");
  return snapshot;
}

Result<bool> discard_new_access(ApplyContext& context, const AccessControlSnapshot& backup) {
  // This comes first, because a change of a subscription's owner gives it a new revision.
  TRYV(restrict_subscriptions(context, backup));
  TRY(const bool has_new_administrator, restrict_users(context, backup));
  TRYV(restrict_teams(context, backup));
  TRYV(restrict_applications(context, backup));
  restrict_environments(context, backup);
  TRYV(restrict_access_keys(context, backup));
  return has_new_administrator;
}

}  // namespace cc::state
