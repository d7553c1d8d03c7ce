#include "server/service/access/users.h"

#include <algorithm>

#include "model/name_check.h"
#include "model/sealed.h"
#include "server/identity/password.h"
#include "server/service/access/errors.h"
#include "server/service/access/ldap_login.h"
#include "server/service/access/user_names.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/key_rotation.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/grant_change.h"

namespace cc::service {
namespace {

Result<> authorize_seeing(Context& context, const Call& call, AuditAction action, std::string_view target) {
  if (call.caller->may_somewhere(Permission::inspect)) return {};
  return authorize(context, call, Permission::manage_users, action, target);
}

// Never for an existing user, so a repeated migration keeps a password that was changed here.
Result<> put_imported_hash(Context& context, std::string_view hash, log::PutUser& into) {
  if (!context.local_passwords) return fail(errors::LocalPasswordsOff{});
  if (hash.empty() && (context.has_ldap || !context.sso_name.empty()) &&
      context.directory->find_user(into.name()) == nullptr)
    return fail(errors::UserWithoutPasswordBlocksAccount{.name = into.name()});
  if (!hash.empty()) TRYV(identity::check_imported_hash(hash));
  into.set_create_only(true);
  into.set_password_hash(seal_credential(context, place_of_password(into.name()),
                                         std::string(hash.empty() ? identity::kLockedHash : hash)));
  return {};
}

}  // namespace

std::vector<Grant> visible_grants(const identity::Caller& caller, const User& user) {
  std::vector<Grant> grants = user.grants;
  if (caller.may(Permission::inspect) || (caller.kind == identity::Caller::Kind::user && caller.name == user.name))
    return grants;
  std::erase_if(grants, [&](const Grant& grant) { return !caller.may_in_part_of(Permission::inspect, grant.scope); });
  return grants;
}

Result<Page<User>> list_users(Context& context, const Call& call, const PageRequest& page) {
  TRYV(authorize_seeing(context, call, AuditAction::user_list, ""));
  return page_by_name(
      context.directory->users(), page, [](const User& user) -> const std::string& { return user.name; },
      [](const User&) { return true; });
}

Result<User> read_user(Context& context, const Call& call, const std::string& name) {
  const bool oneself = call.caller->kind == identity::Caller::Kind::user && call.caller->name == name;
  if (!oneself) TRYV(authorize_seeing(context, call, AuditAction::user_read, name));
  if (const User* user = context.directory->find_user(name)) return *user;
  return fail(errors::UnknownUser{.name = name});
}

Task<Result<CommitResult>> put_user(Context& context, const Call& call, contract::UserChange change) {
  const User* there = context.directory->find_user(change.name);
  const AuditAction action = there != nullptr ? AuditAction::user_update : AuditAction::user_create;
  CO_TRYV(authorize(context, call, Permission::manage_users, action, change.name));
  CO_TRYV(check_user_name(change.name, context.limits));
  if (there == nullptr) CO_TRYV(check_new_user_name(change.name, context.directory->users(), context.limits));
  if (change.display_name) CO_TRYV(check_text(context.limits, *change.display_name, "display name"));
  if (change.display_name) CO_TRYV(check_label(*change.display_name, "display name"));
  if (change.password && !context.local_passwords) co_return fail(errors::LocalPasswordsOff{});
  if (change.password) CO_TRYV(identity::check_password(*change.password, change.name));
  if (change.password && call.caller->kind == identity::Caller::Kind::user && call.caller->name == change.name) {
    co_return fail(errors::OwnPasswordNeedsCurrent{});
  }
  if (there != nullptr && change.password && is_for_ldap(context, change.name))
    co_return fail(errors::PasswordIsInLdap{.name = change.name});
  if (change.password && change.password_hash) co_return fail(errors::PasswordAndHash{});
  if (there == nullptr && !change.password && !change.password_hash) {
    co_return fail(errors::NewUserNeedsPassword{.name = change.name});
  }
  log::Command command;
  auto& what = *command.mutable_put_user();
  what.set_name(change.name);
  if (change.display_name) what.set_display_name(*change.display_name);
  if (change.disabled) what.set_disabled(*change.disabled);
  if (change.password_hash) CO_TRYV(put_imported_hash(context, *change.password_hash, what));
  if (change.password) {
    CO_TRY(*what.mutable_password_hash(), co_await on_worker(context, call, Work::password, [&](const Deadline&) {
      return identity::hash_password(*change.password);
    }));
    what.set_password_hash(seal_credential(context, place_of_password(change.name), what.password_hash()));
  }
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<CommitResult>> unlock_user(Context& context, const Call& call, std::string name) {
  CO_TRYV(authorize(context, call, Permission::manage_users, AuditAction::user_unlock, name));
  CO_TRYV(check_user_name(name, context.limits));
  log::Command command;
  command.mutable_record_audit()->set_unlocked_user(name);
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<CommitResult>> delete_user(Context& context, const Call& call, std::string name) {
  CO_TRYV(authorize(context, call, Permission::manage_users, AuditAction::user_delete, name));
  CO_TRYV(check_user_name(name, context.limits));
  log::Command command;
  command.mutable_delete_user()->set_name(name);
  co_return co_await propose_done(context, call, std::move(command));
}

Result<> authorize_grant(Context& context, const Call& call, AuditAction action, std::string_view target,
                         const Scope& scope) {
  if (call.caller->may_throughout(Permission::manage_users, scope)) return {};
  return authorize(context, call, Permission::manage_users, action, target, scope.environment, scope.application);
}

Result<> check_grant(const Context& context, const Grant& grant, bool revoke) {
  const Scope& scope = grant.scope;
  for (const auto& [name, what] : {std::pair(&scope.environment, "environment"),
                                   std::pair(&scope.application, "application"), std::pair(&scope.team, "team")}) {
    if (name->empty()) continue;
    TRYV(revoke ? check_name(*name, what, context.limits.name) : check_new_name(*name, what, context.limits.name));
  }
  if (!scope.team.empty() && !scope.application.empty()) return fail(errors::GrantApplicationAndTeam{});
  return {};
}

Task<Result<CommitResult>> change_grant(Context& context, const Call& call, std::string user, Grant grant,
                                        bool revoke) {
  CO_TRYV(
      authorize_grant(context, call, revoke ? AuditAction::grant_revoke : AuditAction::grant_add, user, grant.scope));
  CO_TRYV(check_user_name(user, context.limits));
  CO_TRYV(check_grant(context, grant, revoke));
  log::Command command;
  auto& what = *command.mutable_change_grant();
  what.set_user(user);
  what.set_role(std::string(to_string(grant.role)));
  state::put_scope(grant.scope, *what.mutable_scope());
  what.set_revoke(revoke);
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
