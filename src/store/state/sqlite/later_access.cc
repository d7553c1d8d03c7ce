// Access is ended by the handlers of the usual commands, so all that depends on a user or a key ends with it.
#include "store/state/sqlite/later_access.h"

#include <algorithm>
#include <array>

#include "base/crypto/crypto.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/environment_rows.h"
#include "store/state/apply/grant_change.h"
#include "store/state/record_table.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/errors.h"

namespace cc::state {
namespace {

std::map<std::string, LaterAccess::Account> accounts_in(Database& database) {
  std::map<std::string, LaterAccess::Account> all;
  for (Rows rows = database.query(
           "SELECT name, created, disabled, password_hash, group_names, disabled_by_directory, account FROM user");
       rows.next();)
    all[rows.text(0)] = {.created = rows.integer(1),
                         .disabled = rows.flag(2),
                         .password_hash = rows.text(3),
                         .groups = rows.text(4),
                         .disabled_by_directory = rows.flag(5),
                         .external_id = rows.text(6)};
  return all;
}

std::set<LaterAccess::RoleGrant> grants_in_rows(Rows rows) {
  std::set<LaterAccess::RoleGrant> all;
  while (rows.next()) {
    all.insert(LaterAccess::RoleGrant{.user = rows.text(0),
                                      .role = rows.text(1),
                                      .environment = rows.text(2),
                                      .application = rows.text(3),
                                      .team = rows.text(4)});
  }
  return all;
}

std::set<LaterAccess::RoleGrant> role_grants_in(Database& database) {
  return grants_in_rows(database.query("SELECT user, role, environment, application, team FROM role_grant"));
}

std::set<LaterAccess::RoleGrant> team_grants_in(Database& database) {
  return grants_in_rows(database.query("SELECT holder, role, environment, application, team FROM team_grant"));
}

Grant grant_of_row(const LaterAccess::RoleGrant& row) {
  return {.role = parse_role(row.role).value_or(Role::unknown),
          .scope = {.environment = row.environment, .application = row.application, .team = row.team}};
}

std::set<LaterAccess::Member> team_members_in(Database& database) {
  std::set<LaterAccess::Member> all;
  for (Rows rows = database.query("SELECT team, is_group, name, admin FROM team_member"); rows.next();) {
    all.insert(LaterAccess::Member{
        .team = rows.text(0), .is_group = rows.flag(1), .name = rows.text(2), .admin = rows.flag(3)});
  }
  return all;
}

std::map<std::string, LaterAccess::Key> unrevoked_keys_in(Database& database) {
  std::map<std::string, LaterAccess::Key> all;
  for (Rows rows = database.query("SELECT id, sealed, applications FROM access_key WHERE revoked = 0"); rows.next();)
    all[rows.text(0)] = {.sealed = rows.text(1), .applications = rows.text(2)};
  return all;
}

// By the name of the subscription.
// The second hash is for a rotation, which changes the bytes of the receiver but not the revision.
std::map<std::string, std::array<std::string, 2>> receiver_hashes_in(Database& database) {
  std::map<std::string, std::array<std::string, 2>> all;
  for (Rows rows = database.query("SELECT name, name || '/' || made || '/' || shows_values || '/' || hex(address) || "
                                  "'/' || hex(secret), name || '/' || made || '/' || revision FROM subscription");
       rows.next();) {
    all[rows.text(0)] = {sha256_hex(rows.view(1)), sha256_hex(rows.view(2))};
  }
  return all;
}

std::set<std::uint64_t> request_numbers_in(Database& database, const std::string& status) {
  std::set<std::uint64_t> all;
  for (Rows rows = database.query("SELECT number FROM change_request WHERE status = ?", status); rows.next();)
    all.insert(rows.number(0));
  return all;
}

std::string wrapped_keyring_in(Database& database) {
  Rows rows = database.query("SELECT wrapped FROM keyring");
  return rows.next() ? rows.text(0) : std::string();
}

LaterAccess::RoleGrant full_admin_grant(const std::string& user) {
  return {.user = user, .role = "admin"};
}

// Not by ChangeGrant, which protects the last administrator. keep_an_administrator() does that afterwards.
void remove_ended_grants(ApplyContext& context, const LaterAccess& later, const std::set<std::string>& deleted_users) {
  for (const LaterAccess::RoleGrant& grant : role_grants_in(context.db)) {
    if (later.grants.contains(grant) && !deleted_users.contains(grant.user)) continue;
    context.db.run(
        "DELETE FROM role_grant WHERE user = ? AND role = ? AND environment = ? AND application = ? AND team = ?",
        grant.user, grant.role, grant.environment, grant.application, grant.team);
    context.db.run("UPDATE user SET revision = ? WHERE name = ?", context.revision(), grant.user);
    context.audit_change(AuditAction::grant_revoke, grant.user, describe_grant(grant_of_row(grant)), "");
  }
}

// requires: all users of the state are in `later`
Result<> keep_an_administrator(ApplyContext& context, const LaterAccess& later) {
  const auto grants = role_grants_in(context.db);
  const auto accounts = accounts_in(context.db);
  for (const auto& [name, account] : accounts) {
    if (!account.disabled && !later.users.at(name).disabled && grants.contains(full_admin_grant(name))) return {};
  }
  bool added = false;
  for (const auto& [name, account] : later.users) {
    if (account.disabled || !later.grants.contains(full_admin_grant(name))) continue;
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

Result<> limit_users_to(ApplyContext& context, const LaterAccess& later) {
  std::set<std::string> deleted;
  for (const auto& [name, account] : accounts_in(context.db)) {
    const auto found = later.users.find(name);
    if (found == later.users.end() || found->second.created != account.created) deleted.insert(name);
  }
  remove_ended_grants(context, later, deleted);
  for (const std::string& name : deleted) {
    log::DeleteUser what;
    what.set_name(name);
    TRYV(apply(context, what));
  }
  TRYV(keep_an_administrator(context, later));
  for (const auto& [name, account] : accounts_in(context.db)) {
    const LaterAccess::Account& newer = later.users.at(name);
    log::PutUser what;
    what.set_name(name);
    if (newer.password_hash != account.password_hash) what.set_password_hash(newer.password_hash);
    if (newer.disabled && (!account.disabled || (account.disabled_by_directory && !newer.disabled_by_directory))) {
      what.set_disabled(true);
      what.set_by_directory(newer.disabled_by_directory);
    }
    if (newer.groups != account.groups) {
      const std::vector<std::string> still = LinesCodec::parse(newer.groups);
      log::PutUser::Groups& groups = *what.mutable_groups();
      for (const std::string& group : LinesCodec::parse(account.groups)) {
        if (std::ranges::binary_search(still, group)) groups.add_names(group);
      }
    }
    if (!what.password_hash().empty() || what.has_disabled() || what.has_groups()) TRYV(apply(context, what));
  }
  return {};
}

// The next login of a person of the provider or the directory would create the user anew, and enabled.
Result<> add_disabled_newcomers(ApplyContext& context, const LaterAccess& later) {
  const auto known = accounts_in(context.db);
  for (const auto& [name, account] : later.users) {
    if (!account.disabled || account.disabled_by_directory || account.external_id.empty() || known.contains(name))
      continue;
    log::PutUser what;
    what.set_name(name);
    what.set_account(account.external_id);
    what.set_disabled(true);
    TRYV(apply(context, what));
  }
  return {};
}

Result<> limit_teams_to(ApplyContext& context, const LaterAccess& later) {
  for (const LaterAccess::RoleGrant& grant : team_grants_in(context.db)) {
    if (later.team_grants.contains(grant)) continue;
    log::ChangeTeamGrant what;
    what.set_team(grant.user);
    what.set_role(grant.role);
    put_scope(grant_of_row(grant).scope, *what.mutable_scope());
    what.set_revoke(true);
    TRYV(apply(context, what));
  }
  const std::set<LaterAccess::RoleGrant> grants = team_grants_in(context.db);
  for (const LaterAccess::Member& member : team_members_in(context.db)) {
    if (later.team_members.contains(member)) continue;
    LaterAccess::Member other = member;
    other.admin = !member.admin;
    const bool stays = later.team_members.contains(other);
    if (stays && !member.admin) continue;
    log::ChangeTeamMember what;
    what.set_team(member.team);
    what.set_name(member.name);
    what.set_group(member.is_group);
    what.set_remove(!stays);
    for (const LaterAccess::RoleGrant& grant : grants) {
      if (grant.user != member.team) continue;
      log::ChangeTeamMember::Checked& checked = *what.add_checked();
      checked.set_role(grant.role);
      put_scope(grant_of_row(grant).scope, *checked.mutable_scope());
    }
    TRYV(apply(context, what));
  }
  return {};
}

std::map<std::string, std::string> owners_in(Database& database) {
  std::map<std::string, std::string> all;
  for (const Application& each : all_applications(database)) {
    all.emplace(each.name, each.team);
    for (const auto& [config, team] : each.config_teams)
      all.emplace(each.name + "/" + config, team);
  }
  return all;
}

// What has left its team does not return to it. The new team does not get it either: that could be an intruder's.
Result<> limit_owners_to(ApplyContext& context, const LaterAccess& later) {
  const auto still_owns = [&](const std::string& team, const std::string& owned) {
    const auto found = later.owners.find(owned);
    return found != later.owners.end() && found->second == team;
  };
  for (const Application& each : all_applications(context.db)) {
    if (!later.owners.contains(each.name)) continue;  // a deleted one returns with its team
    log::PutApplication what;
    what.set_name(each.name);
    if (!each.team.empty() && !still_owns(each.team, each.name)) what.set_team("");
    for (const auto& [config, team] : each.config_teams) {
      if (!still_owns(team, each.name + "/" + config)) what.add_config_teams()->set_config(config);
    }
    if (what.has_team() || what.config_teams_size() != 0) TRYV(apply(context, what));
  }
  return {};
}

Result<> limit_anonymous_read_to(ApplyContext& context, const LaterAccess& later) {
  for (const Application& each : all_applications(context.db)) {
    log::PutApplication what;
    what.set_name(each.name);
    for (const std::string& environment : each.anonymous_read) {
      if (!later.anonymous_read.contains(environment + "/" + each.name)) what.add_close_in(environment);
    }
    if (what.close_in_size() != 0) TRYV(apply(context, what));
  }
  return {};
}

Result<> limit_keys_to(ApplyContext& context, const LaterAccess& later) {
  for (const auto& [id, key] : unrevoked_keys_in(context.db)) {
    const auto found = later.keys.find(id);
    if (found == later.keys.end()) {
      log::RevokeAccessKey what;
      what.set_id(id);
      TRYV(apply(context, what));
    } else if (found->second != key) {
      // A rotation has encrypted it with another key, or one of its applications was deleted.
      context.db.run("UPDATE access_key SET sealed = ?, applications = ? WHERE id = ?", Blob{found->second.sealed},
                     found->second.applications, id);
    }
  }
  return {};
}

Result<> limit_subscriptions_to(ApplyContext& context, const LaterAccess& later) {
  for (const auto& [name, hashes] : receiver_hashes_in(context.db)) {
    if (later.subscriptions.contains(hashes[0]) || later.subscriptions.contains(hashes[1])) continue;
    log::DeleteSubscription what;
    what.set_name(name);
    TRYV(apply(context, what));
  }
  return {};
}

// Gives the verdict to the change requests that are among `numbers` and have this status.
Result<> repeat_verdict(ApplyContext& context, const std::string& status, const std::set<std::uint64_t>& numbers,
                        const std::string& verdict) {
  for (const std::uint64_t number : request_numbers_in(context.db, status)) {
    if (!numbers.contains(number)) continue;
    log::ReviewChangeRequest what;
    what.set_number(number);
    what.set_verdict(verdict);
    what.set_text("as before the restore");
    TRYV(apply(context, what));
  }
  return {};
}

}  // namespace

LaterAccess read_later_access(Database& database, Revision backup) {
  LaterAccess later{.users = accounts_in(database),
                    .grants = role_grants_in(database),
                    .keys = unrevoked_keys_in(database),
                    .withdrawn = request_numbers_in(database, "withdrawn"),
                    .sent_back = request_numbers_in(database, "sent_back"),
                    .keyring = wrapped_keyring_in(database),
                    .team_members = team_members_in(database),
                    .team_grants = team_grants_in(database),
                    .owners = owners_in(database)};
  // Not by token_epoch: the restore of an older backup raises it, and that backup has older passwords.
  for (Rows rows = database.query("SELECT name FROM user WHERE revision <= ?", backup); rows.next();)
    later.users.at(rows.text(0)).password_hash.clear();
  for (const auto& [name, hashes] : receiver_hashes_in(database))
    later.subscriptions.insert(hashes.begin(), hashes.end());
  for (const Application& each : all_applications(database)) {
    for (const std::string& environment : each.anonymous_read)
      later.anonymous_read.insert(environment + "/" + each.name);
  }
  return later;
}

Result<> limit_access_to(ApplyContext& context, const LaterAccess& later) {
  TRYV(limit_users_to(context, later));
  TRYV(add_disabled_newcomers(context, later));
  TRYV(limit_teams_to(context, later));
  TRYV(limit_owners_to(context, later));
  TRYV(limit_anonymous_read_to(context, later));
  TRYV(limit_keys_to(context, later));
  TRYV(limit_subscriptions_to(context, later));
  TRYV(repeat_verdict(context, "open", later.sent_back, "send_back"));
  TRYV(repeat_verdict(context, "open", later.withdrawn, "withdraw"));
  TRYV(repeat_verdict(context, "sent_back", later.withdrawn, "withdraw"));
  if (!later.keyring.empty() && later.keyring != wrapped_keyring_in(context.db)) put_keyring(context, later.keyring);
  return {};
}

}  // namespace cc::state
