// Users, grants, access keys, revoked tokens, and the first command of all.
#include <algorithm>
#include <set>

#include "model/roles.h"
#include "model/scope_phrase.h"
#include "model/workload_rule.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_shares.h"
#include "store/state/apply/dependents.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/grant_change.h"
#include "store/state/apply/json_text.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/errors.h"
#include "store/state/record_table.h"

namespace cc::state {
namespace {

struct StoredUser {
  std::string display_name, password_hash;
  bool disabled = false;
  Revision token_epoch = 0;
  std::string account;
  std::vector<std::string> groups;
  bool disabled_by_directory = false;
};

std::optional<StoredUser> find_user(Database& db, const std::string& name) {
  Rows rows = db.query(
      "SELECT display_name, password_hash, disabled, token_epoch, account, group_names, disabled_by_directory "
      "FROM user WHERE name = ?",
      name);
  if (!rows.next()) return std::nullopt;
  return StoredUser{.display_name = rows.text(0),
                    .password_hash = rows.text(1),
                    .disabled = rows.flag(2),
                    .token_epoch = rows.number(3),
                    .account = rows.text(4),
                    .groups = LinesCodec::parse(rows.view(5)),
                    .disabled_by_directory = rows.flag(6)};
}

Result<StoredUser> require_user(ApplyContext& context, const std::string& name) {
  auto user = find_user(context.db, name);
  if (!user) return fail(errors::UserNotFound{.name = name});
  return *std::move(user);
}

// Another enabled user must keep all permissions. Teams do not count: a directory could empty them.
Result<> require_other_administrator(ApplyContext& context, const std::string& user) {
  bool is_one = false, is_another = false;
  Rows rows = context.db.query(
      "SELECT g.user FROM role_grant g JOIN user u ON u.name = g.user WHERE g.role = 'admin' AND g.environment = '' "
      "AND g.application = '' AND g.team = '' AND u.disabled = 0");
  while (rows.next())
    (rows.view(0) == user ? is_one : is_another) = true;
  if (!is_one || is_another) return {};
  return fail(errors::LastAdministrator{.user = user});
}

void add_user(ApplyContext& context, const std::string& name, const std::string& display_name,
              const std::string& password_hash, bool disabled, const std::string& account = {}) {
  // Revisions are unique, so tokens of an earlier user with the same name stay invalid.
  const Revision token_epoch = context.revision();
  context.db.run("INSERT INTO user VALUES (?, ?, ?, ?, ?, ?, ?, ?, '', 0, 0)", name, display_name, Blob{password_hash},
                 disabled, context.command.time_ms(), token_epoch, context.revision(), account);
  context.cursor.changes.identity = true;
}

void revoke_all_tokens(ApplyContext& context, const std::string& user) {
  context.db.run("UPDATE user SET token_epoch = ? WHERE name = ?", context.revision(), user);
  context.db.run("DELETE FROM revoked_token WHERE user = ?", user);  // the new token epoch rejects them
  context.cursor.changes.identity = true;
}

// Expired tokens are rejected anyway, and are not counted.
std::uint64_t count_revoked(ApplyContext& context, const std::string& user) {
  Rows rows = context.db.query("SELECT count(*) FROM revoked_token WHERE user = ? AND expires >= ?", user,
                               context.command.time_ms());
  return rows.next() ? rows.number(0) : 0;
}

// All nodes keep all keys in memory, so users who are not administrators have a limit.
Result<> check_room_for_delegated_key(ApplyContext& context) {
  constexpr std::uint64_t kMaxDelegatedKeys = 1000;
  const std::string& user = context.command.actor();
  TRYV(require_user(context, user));  // if it has just been deleted, nothing would end the key
  Rows rows = context.db.query(
      "SELECT count(*) FROM access_key WHERE created_by = ? AND revoked = 0 AND (expires IS NULL OR expires > ?)", user,
      context.command.time_ms());
  if (!rows.next() || rows.number(0) < kMaxDelegatedKeys) return {};
  return fail(errors::TooManyKeysOfUser{.user = user, .limit = kMaxDelegatedKeys});
}

std::string describe(const std::string& display_name, bool disabled, bool password_changed,
                     const std::vector<std::string>& groups = {}, bool by_directory = false) {
  boost::json::object object{{"display_name", display_name}, {"disabled", disabled}};
  if (by_directory) object["disabled_by_directory"] = true;
  if (password_changed) object["password"] = "changed";
  if (!groups.empty()) object["groups"] = boost::json::array(groups.begin(), groups.end());
  return json_text(object);
}

// Sorted, each once. Without the names that no team can have, and that the column cannot store.
std::vector<std::string> groups_in(const log::PutUser& what) {
  std::set<std::string> names;
  for (const std::string& name : what.groups().names()) {
    if (!name.empty() && !name.contains('\n')) names.insert(name);
  }
  return {names.begin(), names.end()};
}

void store_groups(ApplyContext& context, const std::string& user, const std::vector<std::string>& groups) {
  context.db.run("UPDATE user SET group_names = ? WHERE name = ?", LinesCodec::write(groups), user);
  touch_owned_subscriptions(context, user);
}

std::string lines(const google::protobuf::RepeatedPtrField<std::string>& items) {
  std::string text;
  for (const std::string& item : items) {
    if (!text.empty()) text += '\n';
    text += item;
  }
  return text;
}

}  // namespace

Result<> apply(ApplyContext& context, const log::InitializeCluster& what) {
  context.set_action(AuditAction::initialize, what.cluster_id());
  if (!context.cursor.position.cluster_id.empty()) return fail(errors::InstallationExists{});
  context.cursor.position.cluster_id = what.cluster_id();
  context.cursor.position.version = std::max(context.cursor.position.version, what.version());
  if (!what.keyring().empty()) put_keyring(context, what.keyring());
  for (const std::string& name : what.environments()) {
    context.db.run("INSERT OR IGNORE INTO environment (name, description, revision, created) VALUES (?, '', ?, ?)",
                   name, context.revision(), context.command.time_ms());
  }
  for (const log::PutEnvironment& one : what.details()) {
    context.db.run("UPDATE environment SET ordinal = ?, color = ?, production = ? WHERE name = ?", one.order(),
                   one.color(), one.production(), one.name());
  }
  TRYV(apply(context, what.token_keys()));
  for (const log::PutMapping& mapping : what.mappings())
    store_mapping(context, mapping);
  add_user(context, what.admin_name(), "Administrator", what.admin_password_hash(), false);
  context.db.run("INSERT INTO role_grant VALUES (?, 'admin', '', '', '')", what.admin_name());
  context.outcome.set_created(true);
  context.audit_change(
      "", json_text({{"administrator", what.admin_name()},
                     {"environments", boost::json::array(what.environments().begin(), what.environments().end())}}));
  return {};
}

Result<> apply(ApplyContext& context, const log::PutUser& what) {
  const auto before = find_user(context.db, what.name());
  context.set_action(before && !what.create_only() ? AuditAction::user_update : AuditAction::user_create, what.name());
  TRYV(check_credential_is_sealed(context, what.password_hash()));
  if (!what.expected_account().empty() &&
      (!before || before->account != what.expected_account() || (before->disabled && !before->disabled_by_directory))) {
    return fail(errors::UserChangedMeanwhile{.user = what.name()});
  }
  if (!before) {
    const std::string& account = what.account();
    if (what.password_hash().empty() && account.empty())
      return fail(errors::CreatedUserWithoutPassword{.name = what.name()});
    if (!account.empty() && context.db.query("SELECT 1 FROM user WHERE account = ?", account).next())
      return fail(errors::ProviderAccountHasUser{});
    add_user(context, what.name(), what.display_name(), what.password_hash(), what.disabled(), account);
    if (!account.empty()) recognise_sso_author(context.db, what.name(), account);
    context.outcome.set_created(true);
    const std::vector<std::string> first_groups = groups_in(what);
    if (!first_groups.empty()) store_groups(context, what.name(), first_groups);
    context.audit_change("", describe(what.display_name(), what.disabled(), false, first_groups));
    return {};
  }
  if (what.create_only()) return fail(errors::UserExists{.name = what.name()});
  const bool new_password = !what.password_hash().empty() && what.password_hash() != before->password_hash;
  const std::string display_name = what.has_display_name() ? what.display_name() : before->display_name;
  const bool disabled = what.has_disabled() ? what.disabled() : before->disabled;
  const std::vector<std::string> groups = what.has_groups() ? groups_in(what) : before->groups;
  const bool by_directory = what.has_disabled() ? disabled && what.by_directory() : before->disabled_by_directory;
  if (!new_password && display_name == before->display_name && disabled == before->disabled &&
      groups == before->groups && by_directory == before->disabled_by_directory) {
    context.audit_unchanged();
    return {};
  }
  if (disabled && !before->disabled) {
    if (!by_directory) TRYV(require_other_administrator(context, what.name()));  // a person who has left keeps nothing
    list_dependents_of_user(context, what.name(), UserEnd::disabled);
  }
  context.db.run(
      "UPDATE user SET display_name = ?, disabled = ?, disabled_by_directory = ?, revision = ? WHERE name = ?",
      display_name, disabled, by_directory, context.revision(), what.name());
  if (new_password)
    context.db.run("UPDATE user SET password_hash = ?, password_reset = 0 WHERE name = ?", Blob{what.password_hash()},
                   what.name());
  if (groups != before->groups) store_groups(context, what.name(), groups);
  // Old tokens of a user must not become valid again when the user is enabled.
  if (new_password || (disabled && !before->disabled)) revoke_all_tokens(context, what.name());
  if (new_password || (!disabled && before->disabled)) context.cursor.changes.unlocked_users.push_back(what.name());
  context.cursor.changes.identity = true;
  context.audit_change(
      describe(before->display_name, before->disabled, false, before->groups, before->disabled_by_directory),
      describe(display_name, disabled, new_password, groups, by_directory));
  if (disabled && !before->disabled) end_dependents_of_user(context, what.name(), UserEnd::disabled);
  if (!disabled && before->disabled) touch_owned_subscriptions(context, what.name());
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteUser& what) {
  context.set_action(AuditAction::user_delete, what.name());
  TRY(const StoredUser before, require_user(context, what.name()));
  TRYV(require_other_administrator(context, what.name()));
  list_dependents_of_user(context, what.name(), UserEnd::deleted);
  context.db.run("DELETE FROM user WHERE name = ?", what.name());
  context.db.run("DELETE FROM role_grant WHERE user = ?", what.name());
  context.db.run(
      "UPDATE team SET revision = ? WHERE name IN (SELECT team FROM team_member WHERE is_group = 0 AND name = ?)",
      context.revision(), what.name());
  context.db.run("DELETE FROM team_member WHERE is_group = 0 AND name = ?", what.name());
  context.db.run("DELETE FROM revoked_token WHERE user = ?", what.name());
  context.cursor.changes.identity = true;
  context.audit_change(describe(before.display_name, before.disabled, false), "");
  if (!before.account.empty()) remember_sso_author(context.db, what.name(), before.account);
  end_dependents_of_user(context, what.name(), UserEnd::deleted);
  return {};
}

Result<> apply(ApplyContext& context, const log::SetPassword& what) {
  context.set_action(what.reset() ? AuditAction::user_reset_password : AuditAction::user_password, what.name());
  TRYV(check_credential_is_sealed(context, what.password_hash()));
  TRY(const StoredUser before, require_user(context, what.name()));
  if (what.epoch() != 0 && what.epoch() != before.token_epoch) {
    return fail(errors::PasswordChangedMeanwhile{.user = what.name()});
  }
  if (what.reset() && before.disabled) {
    return fail(errors::ResetUserDisabled{.user = what.name()});
  }
  context.db.run("UPDATE user SET password_hash = ?, password_reset = ?, revision = ? WHERE name = ?",
                 Blob{what.password_hash()}, what.reset() ? context.command.time_ms() : 0, context.revision(),
                 what.name());
  revoke_all_tokens(context, what.name());
  context.cursor.changes.unlocked_users.push_back(what.name());
  context.audit_change("", json_text({{"password", "changed"}}));
  return {};
}

Result<> apply(ApplyContext& context, const log::ChangeGrant& what) {
  context.set_action(what.revoke() ? AuditAction::grant_revoke : AuditAction::grant_add, what.user());
  TRYV(require_user(context, what.user()));
  TRY(const Role role, parse_role(what.role()));
  const Grant grant{role, scope_of_command(what.scope())};
  const bool there =
      context.db
          .query(
              "SELECT 1 FROM role_grant WHERE user = ? AND role = ? AND environment = ? AND "
              "application = ? AND team = ?",
              what.user(), what.role(), grant.scope.environment, grant.scope.application, grant.scope.team)
          .next();
  if (what.revoke()) {
    if (!there) {
      return fail(errors::GrantNotFound{.user = what.user(), .role = what.role(), .scope = scope_phrase(grant.scope)});
    }
    if (role == Role::admin && grant.scope == Scope{}) TRYV(require_other_administrator(context, what.user()));
    list_dependents_of_grant(context, what.user(), grant);
    context.db.run(
        "DELETE FROM role_grant WHERE user = ? AND role = ? AND environment = ? AND application = ? AND team = ?",
        what.user(), what.role(), grant.scope.environment, grant.scope.application, grant.scope.team);
  } else {
    TRYV(require_scope(context, grant.scope));
    if (there) {
      context.audit_unchanged();
      return {};
    }
    context.db.run("INSERT INTO role_grant VALUES (?, ?, ?, ?, ?)", what.user(), what.role(), grant.scope.environment,
                   grant.scope.application, grant.scope.team);
    context.outcome.set_created(true);
  }
  context.db.run("UPDATE user SET revision = ? WHERE name = ?", context.revision(), what.user());
  if (allows(role, Permission::manage_applications)) touch_owned_subscriptions(context, what.user());
  context.cursor.changes.identity = true;
  context.audit_change(what.revoke() ? describe_grant(grant) : "", what.revoke() ? "" : describe_grant(grant));
  return {};
}

Result<> apply(ApplyContext& context, const log::CreateAccessKey& what) {
  context.set_action(AuditAction::key_create, what.id());
  TRYV(check_credential_is_sealed(context, what.sealed()));
  if (context.db.query("SELECT 1 FROM access_key WHERE id = ?", what.id()).next())
    return fail(errors::AccessKeyExists{.id = what.id()});
  if (!what.environment().empty()) TRYV(require_environment(context, what.environment()));
  if (what.delegated()) TRYV(check_room_for_delegated_key(context));
  std::optional<std::int64_t> expires;
  if (what.expires_ms() != 0) expires = what.expires_ms();
  const bool secrets = what.role().empty() && !what.without_secrets();
  context.db.run("INSERT INTO access_key VALUES (?, ?, ?, ?, ?, ?, ?, 0, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0)", what.id(),
                 what.secret_hash(), what.description(), lines(what.applications()), what.environment(),
                 lines(what.addresses()), expires, context.command.actor(), context.command.time_ms(),
                 context.revision(), Blob{what.sealed()}, what.role().empty() ? std::string("viewer") : what.role(),
                 secrets, what.delegated(), what.name());
  context.cursor.changes.identity = true;
  context.outcome.set_created(true);
  context.outcome.set_id(what.id());
  boost::json::object made{{"applications", boost::json::array(what.applications().begin(), what.applications().end())},
                           {"secrets", secrets},
                           {"environment", what.environment()},
                           {"description", what.description()},
                           {"addresses", boost::json::array(what.addresses().begin(), what.addresses().end())},
                           {"expires_ms", what.expires_ms()}};
  if (!what.name().empty()) made["name"] = what.name();
  if (!what.role().empty()) made["role"] = what.role();
  if (what.delegated()) made["delegated"] = true;
  if (const auto rule = stored_workload_rule(what.secret_hash())) made["workload"] = stored_form(*rule);
  context.audit_change("", json_text(made));
  return {};
}

Result<> apply(ApplyContext& context, const log::RevokeAccessKey& what) {
  context.set_action(AuditAction::key_revoke, what.id());
  {
    Rows rows = context.db.query("SELECT revoked FROM access_key WHERE id = ?", what.id());
    if (!rows.next()) return fail(errors::AccessKeyNotFound{.id = what.id()});
    if (rows.flag(0)) {
      context.audit_unchanged();
      return {};
    }
  }
  list_dependents_of_key(context, what.id());
  context.db.run("UPDATE access_key SET revoked = 1, revision = ? WHERE id = ?", context.revision(), what.id());
  context.cursor.changes.identity = true;
  context.audit_change(R"({"revoked":false})", R"({"revoked":true})");
  end_dependents_of_key(context, what.id());
  return {};
}

Result<> apply(ApplyContext& context, const log::RevokeToken& what) {
  context.set_action(AuditAction::token_revoke, what.user());
  context.db.run("INSERT OR REPLACE INTO revoked_token VALUES (?, ?, ?, ?)", what.token_id(), what.user(),
                 what.expires_ms(), context.revision());
  boost::json::object after{{"token_id", what.token_id()}};
  if (count_revoked(context, what.user()) > context.options.revoked_tokens_per_user) {
    revoke_all_tokens(context, what.user());
    after["all_tokens"] = "ended";
  } else {
    context.cursor.changes.revoked_tokens.push_back({.id = what.token_id(), .expires = wall(what.expires_ms())});
  }
  context.audit_change("", json_text(after));
  return {};
}

Result<> apply(ApplyContext& context, const log::PutTokenKeys& what) {
  context.db.run("DELETE FROM token_key");
  for (const std::string& key : what.public_keys())
    context.db.run("INSERT OR IGNORE INTO token_key VALUES (?)", key);
  context.cursor.changes.identity = true;
  return {};
}

Result<> apply(ApplyContext& context, const log::RaiseVersion& what) {
  context.cursor.position.version = std::max(context.cursor.position.version, what.version());
  return {};
}

Result<> apply(ApplyContext& context, const log::RecordAudit& what) {
  context.set_action(what.unlocked_user().empty() ? AuditAction::audit_record : AuditAction::user_unlock,
                     what.unlocked_user());
  if (!what.unlocked_user().empty()) {
    TRYV(require_user(context, what.unlocked_user()));
    context.audit_attempt(context.record(), std::string(kLastingShare));
    context.cursor.changes.unlocked_users.push_back(what.unlocked_user());
  }
  store_sent_records(context, what);
  return {};
}

}  // namespace cc::state
