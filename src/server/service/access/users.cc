#include "server/service/access/users.h"

#include <algorithm>

#include "model/name_check.h"
#include "model/sealed.h"
#include "server/identity/password.h"
#include "server/service/access/errors.h"
#include "server/service/access/user_names.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/key_rotation.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

Result<> authorize_seeing(Context& context, const Call& call, AuditAction action, std::string_view target) {
  if (call.caller->may_somewhere(Permission::manage_users)) return {};
  return authorize(context, call, Permission::manage_users, action, target);
}

bool administers_part_of(const identity::Caller& caller, const Scope& scope) {
  if (scope.team.empty())
    return caller.may_somewhere(Permission::manage_users, scope.environment, scope.application);
  return std::ranges::any_of(caller.grants, [&](const Grant& own) {
    if (!allows(own.role, Permission::manage_users)) return false;
    const Scope& has = own.scope;
    if (!has.environment.empty() && !scope.environment.empty() && has.environment != scope.environment) return false;
    if (has.application.empty()) return has.team.empty() || has.team == scope.team;
    const auto at = caller.application_teams->find(has.application);
    return at != caller.application_teams->end() && at->second == scope.team;
  });
}

}  // namespace

std::vector<Grant> visible_grants(const identity::Caller& caller, const User& user) {
  std::vector<Grant> grants = user.grants;
  if (caller.may(Permission::manage_users) || (caller.kind == identity::Caller::Kind::user && caller.name == user.name))
    return grants;
  std::erase_if(grants, [&](const Grant& grant) { return !administers_part_of(caller, grant.scope); });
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
  if (change.password) CO_TRYV(identity::check_password(*change.password, change.name));
  if (change.password && call.caller->kind == identity::Caller::Kind::user && call.caller->name == change.name) {
    co_return fail(errors::OwnPasswordNeedsCurrent{.name = "{name}"});
  }
  if (there == nullptr && !change.password) {
    co_return fail(errors::NewUserNeedsPassword{.name = change.name});
  }
  log::Command command;
  auto& what = *command.mutable_put_user();
  what.set_name(change.name);
  if (change.display_name) what.set_display_name(*change.display_name);
  if (change.disabled) what.set_disabled(*change.disabled);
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

Task<Result<CommitResult>> change_grant(Context& context, const Call& call, std::string user, Grant grant,
                                        bool revoke) {
  const Scope& scope = grant.scope;
  if (!call.caller->may_throughout(Permission::manage_users, scope)) {
    CO_TRYV(authorize(context, call, Permission::manage_users,
                      revoke ? AuditAction::grant_revoke : AuditAction::grant_add, user, scope.environment,
                      scope.application));
  }
  CO_TRYV(check_user_name(user, context.limits));
  for (const auto& [name, what] :
       {std::pair(&scope.environment, "environment"), std::pair(&scope.application, "application"),
        std::pair(&scope.team, "team")}) {
    if (name->empty()) continue;
    CO_TRYV(revoke ? check_name(*name, what, context.limits.name) : check_new_name(*name, what, context.limits.name));
  }
  if (!scope.team.empty() && !scope.application.empty()) {
    co_return fail(errors::GrantApplicationAndTeam{});
  }
  log::Command command;
  auto& what = *command.mutable_change_grant();
  what.set_user(user);
  what.set_role(std::string(to_string(grant.role)));
  what.mutable_scope()->set_environment(scope.environment);
  what.mutable_scope()->set_application(scope.application);
  what.mutable_scope()->set_team(scope.team);
  what.set_revoke(revoke);
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
