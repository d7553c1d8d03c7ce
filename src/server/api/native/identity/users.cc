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

using service::RequestContext;
using service::ServiceContext;

using contract::UserRef;
using contract::UserResponse;

UserResponse to_user_response(const ServiceContext& services, const RequestContext& ctx, const User& user) {
  const identity::LoginLockout::Status status = services.lockout.get_status(user.name);
  UserResponse response{user};
  response.grants = service::visible_grants(*ctx.caller, user);
  response.teams = service::visible_teams(services, *ctx.caller, user);
  if (!ctx.caller->has_permission(Permission::inspect) && !ctx.caller->matches_actor(user.name))
    response.groups.clear();
  response.failed_logins = status.failure_count;
  if (status.lock_remaining.count() > 0) response.locked_until = services.clock.wall_time() + status.lock_remaining;
  return response;
}

// The user after a change. A dry run has a body only if there are dependents; then the user is unchanged.
Result<Reply<UserResponse>> user_reply(const ServiceContext& services, const RequestContext& ctx,
                                       const std::string& name, const service::CommitResult& result,
                                       unsigned status = 200) {
  if (ctx.dry_run && result.dependents.empty()) return Reply<UserResponse>{};
  const User* user = services.user_directory->find_user(name);
  if (user == nullptr) return fail(errors::UserDeletedMeanwhile{});
  UserResponse response = to_user_response(services, ctx, *user);
  response.dependents = result.dependents;
  return Reply{std::move(response),
               {.status = status, .is_idempotent_replay = result.replayed, .send_body_on_dry_run = true}};
}

Result<Page<UserResponse>> list_users(ServiceContext& services, const RequestContext& ctx, const PageRequest& page) {
  TRY(const auto found, service::list_users(services, ctx, page));
  Page<UserResponse> response{.next_cursor = found.next_cursor};
  for (const User& user : found.items)
    response.items.push_back(to_user_response(services, ctx, user));
  return response;
}

Result<UserResponse> read_user(ServiceContext& services, const RequestContext& ctx, const UserRef& target) {
  TRY(const User user, service::read_user(services, ctx, target.name));
  return to_user_response(services, ctx, user);
}

Task<Result<Reply<UserResponse>>> put_user(ServiceContext& services, const RequestContext& ctx,
                                           contract::PutUserRequest change) {
  CO_TRY(const auto result, co_await service::put_user(services, ctx, change));
  co_return user_reply(services, ctx, change.name, result, result.created ? 201 : 200);
}

Task<Result<Reply<contract::DeleteUserResponse>>> delete_user(ServiceContext& services, const RequestContext& ctx,
                                                              UserRef target) {
  CO_TRY(const auto result, co_await service::delete_user(services, ctx, target.name));
  co_return Reply{contract::DeleteUserResponse{target.name, result.revision, result.dependents},
                  {.is_idempotent_replay = result.replayed, .send_body_on_dry_run = true}};
}

Task<Result<Reply<UserResponse>>> unlock_user(ServiceContext& services, const RequestContext& ctx, UserRef target) {
  CO_TRY(const auto result, co_await service::unlock_user(services, ctx, target.name));
  co_return user_reply(services, ctx, target.name, result);
}

Task<Result<Reply<contract::Empty>>> set_password(ServiceContext& services, const RequestContext& ctx,
                                                  contract::SetPasswordRequest change) {
  CO_TRY(const auto result, co_await service::set_password(services, ctx, change.user.name, std::move(change.password),
                                                           std::move(change.current_password)));
  co_return Reply{contract::Empty{}, {.is_idempotent_replay = result.replayed}};
}

Task<Result<Reply<UserResponse>>> change_grant(ServiceContext& services, const RequestContext& ctx,
                                               contract::UserGrantRequest change, http::Request& request) {
  const bool revoke = request.method == http::Method::delete_;
  CO_TRY(const auto result,
         co_await service::add_or_revoke_grant(services, ctx, change.user.name, change.grant, revoke));
  co_return user_reply(services, ctx, change.user.name, result);
}

struct RoleDescription {
  Role role;
  std::string_view description;
};
constexpr std::array<RoleDescription, 9> kRoles{
    {{Role::admin,
      "Has all permissions in its scope; emergency only if that is not limited to a team or an application"},
     {Role::publisher, "Reads, edits drafts, publishes, rolls back, imports and deletes configs"},
     {Role::developer, "Reads configs and edits drafts, which a publisher publishes"},
     {Role::operator_, "Operates the cluster and its backups and reads the audit records; reads no configs"},
     {Role::auditor, "Reads users, teams, access keys, rules, changes and audit records; reads no configs"},
     {Role::viewer, "Reads published configs and their history"},
     {Role::emergency,
      "Together with the role publisher: publishes without approvals and in freeze times, with a reason"},
     {Role::secrets, "Together with a role that reads: sees secret configs and encrypted values"},
     {Role::keys, "Together with another role: creates access keys with at most these permissions, and revokes them"}}};

Result<contract::ListRolesResponse> list_roles(ServiceContext& services, const RequestContext& ctx) {
  TRYV(service::require_login(services, ctx, AuditAction::role_list));
  contract::ListRolesResponse roles;
  for (const auto& [role, description] : kRoles) {
    contract::RoleSummary summary{.name = std::string(to_string(role)), .description = std::string(description)};
    for (const Permission permission : kAllPermissions) {
      if (role_allows(role, permission)) summary.permissions.emplace_back(to_string(permission));
    }
    roles.items.push_back(std::move(summary));
  }
  return roles;
}

}  // namespace

void add_user_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListUsers, list_users);
  routes.add_route(contract::kReadUser, read_user);
  routes.add_route(contract::kPutUser, put_user);
  routes.add_route(contract::kDeleteUser, delete_user);
  routes.add_route(contract::kSetPassword, set_password);
  routes.add_route(contract::kUnlockUser, unlock_user);
  routes.add_route(contract::kGrantRole, change_grant);
  routes.add_route(contract::kRevokeRole, change_grant);
  routes.add_route(contract::kListRoles, list_roles);
  routes.add_route(contract::kCheckLdap, service::diagnose_ldap, {.forward_to_voter = true});
}

}  // namespace cc::api::native
