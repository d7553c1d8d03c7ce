// Users, their grants, and the roles.
#include "server/service/access/users.h"

#include <array>

#include "contract/identity/ldap.h"
#include "contract/identity/users.h"
#include "server/api/native/identity/errors.h"
#include "server/api/native/routes.h"
#include "server/service/access/ldap_login.h"
#include "server/service/access/login.h"
#include "server/service/access/teams.h"

namespace cc::api::native {
namespace {

using service::Call;
using service::Context;

using contract::ShownUser;
using contract::UserName;

ShownUser shown_user(const Context& context, const Call& call, const User& user) {
  const identity::Lockout::Status status = context.lockout.status_of(user.name);
  ShownUser shown{user};
  shown.grants = service::visible_grants(*call.caller, user);
  shown.teams = service::visible_teams(context, *call.caller, user);
  if (!call.caller->may(Permission::inspect) && !call.caller->is(user.name)) shown.groups.clear();
  shown.failed_logins = status.failures;
  if (status.locked.count() > 0) shown.locked_until = context.clock.wall() + status.locked;
  return shown;
}

// The user after a change. A dry run has a body only if there are dependents; then the user is unchanged.
Result<Reply<ShownUser>> changed_user(const Context& context, const Call& call, const std::string& name,
                                      const service::CommitResult& done, unsigned status = 200) {
  if (call.dry_run && done.dependents.empty()) return Reply<ShownUser>{};
  const User* user = context.directory->find_user(name);
  if (user == nullptr) return fail(errors::UserDeletedMeanwhile{});
  ShownUser shown = shown_user(context, call, *user);
  shown.dependents = done.dependents;
  return Reply{std::move(shown), {.status = status, .repeated = done.repeated, .also_after_dry_run = true}};
}

Result<Page<ShownUser>> list_users(Context& context, const Call& call, const PageRequest& page) {
  TRY(const auto found, service::list_users(context, call, page));
  Page<ShownUser> shown{.next = found.next};
  for (const User& each : found.items)
    shown.items.push_back(shown_user(context, call, each));
  return shown;
}

Result<ShownUser> read_user(Context& context, const Call& call, const UserName& which) {
  TRY(const User user, service::read_user(context, call, which.name));
  return shown_user(context, call, user);
}

Task<Result<Reply<ShownUser>>> put_user(Context& context, const Call& call, contract::UserChange change) {
  CO_TRY(const auto done, co_await service::put_user(context, call, change));
  co_return changed_user(context, call, change.name, done, done.created ? 201 : 200);
}

Task<Result<Reply<contract::DeletedUser>>> delete_user(Context& context, const Call& call, UserName which) {
  CO_TRY(const auto done, co_await service::delete_user(context, call, which.name));
  co_return Reply{contract::DeletedUser{which.name, done.revision, done.dependents},
                  {.repeated = done.repeated, .also_after_dry_run = true}};
}

Task<Result<Reply<ShownUser>>> unlock_user(Context& context, const Call& call, UserName which) {
  CO_TRY(const auto done, co_await service::unlock_user(context, call, which.name));
  co_return changed_user(context, call, which.name, done);
}

Task<Result<Reply<contract::Nothing>>> set_password(Context& context, const Call& call,
                                                    contract::PasswordChange change) {
  CO_TRY(const auto done, co_await service::set_password(context, call, change.user.name, std::move(change.password),
                                                         std::move(change.current_password)));
  co_return Reply{contract::Nothing{}, {.repeated = done.repeated}};
}

Task<Result<Reply<ShownUser>>> change_grant(Context& context, const Call& call, contract::GrantRequest change,
                                            http::Request& request) {
  const bool revoke = request.method == http::Method::delete_;
  CO_TRY(const auto done, co_await service::change_grant(context, call, change.user.name, change.grant, revoke));
  co_return changed_user(context, call, change.user.name, done);
}

struct RoleText {
  Role role;
  std::string_view description;
};
constexpr std::array<RoleText, 9> kRoles{
    {{Role::admin, "Has all permissions in its scope"},
     {Role::publisher, "Reads, edits drafts, publishes, rolls back, imports and deletes configs"},
     {Role::developer, "Reads configs and edits drafts, which a publisher publishes"},
     {Role::operator_, "Operates the cluster and its backups and reads the audit records; reads no configs"},
     {Role::auditor, "Reads users, teams, access keys, rules, change requests and audit records; reads no configs"},
     {Role::viewer, "Reads published configs and their history"},
     {Role::emergency,
      "Together with the role publisher: publishes without approvals and in freeze times, with a reason"},
     {Role::secrets, "Together with a role that reads: sees secret configs and encrypted values"},
     {Role::keys, "Together with another role: creates access keys with at most these permissions, and revokes them"}}};

Result<contract::Roles> list_roles(Context& context, const Call& call, contract::Nothing) {
  TRYV(service::require_login(context, call, AuditAction::role_list));
  contract::Roles roles;
  for (const auto& [role, description] : kRoles) {
    contract::RoleSummary summary{.name = std::string(to_string(role)), .description = std::string(description)};
    for (const Permission permission : kPermissions) {
      if (allows(role, permission)) summary.permissions.emplace_back(to_string(permission));
    }
    roles.items.push_back(std::move(summary));
  }
  return roles;
}

}  // namespace

void add_user_routes(Routes& routes) {
  routes.serve(contract::kListUsers, list_users);
  routes.serve(contract::kReadUser, read_user);
  routes.serve(contract::kPutUser, put_user);
  routes.serve(contract::kDeleteUser, delete_user);
  routes.serve(contract::kSetPassword, set_password);
  routes.serve(contract::kUnlockUser, unlock_user);
  routes.serve(contract::kGrantRole, change_grant);
  routes.serve(contract::kRevokeRole, change_grant);
  routes.serve(contract::kListRoles, list_roles);
  routes.serve(contract::kCheckLdap, service::check_ldap, {.at_voter = true});
}

}  // namespace cc::api::native
