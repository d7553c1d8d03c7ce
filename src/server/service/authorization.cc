#include "server/service/authorization.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "model/team.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/errors.h"

namespace cc::service {
namespace {

bool can_be_proposed(AuditAction action) {
  using enum AuditAction;
  return action == config_publish || action == config_delete || action == config_rollback || action == config_import ||
         action == change_start;
}

// Returns the first few users and groups that administer the team.
std::vector<MessageArg> list_team_admins(const Team& team) {
  constexpr std::size_t kMaxListedAdmins = 3;
  std::vector<MessageArg> names;
  for (const TeamMember& user : team.members) {
    if (user.is_admin && names.size() < kMaxListedAdmins) names.emplace_back(user.name);
  }
  for (const TeamMember& group : team.groups) {
    if (group.is_admin && names.size() < kMaxListedAdmins) names.emplace_back(errors::GroupToAsk{.name = group.name});
  }
  return names;
}

// Adds what the caller can do instead. Only one who may read the application learns its team.
Error add_denial_advice(const ServiceContext& services, const identity::Caller& caller, Error denial,
                        Permission permission, AuditAction action, const ConfigAddress& address) {
  const std::string &environment = address.environment, &application = address.application;
  if (denial.code != Code::permission_denied) return denial;
  const bool is_user = caller.kind == identity::Caller::Kind::user;
  const bool publishes = permission == Permission::publish || permission == Permission::remove;
  // A request that names a change, a revision or a larger scope is refused before its configs are known.
  if (publishes && address.name.empty() && can_be_proposed(action) &&
      !caller.has_permission(Permission::edit_draft, address) &&
      caller.has_permission_anywhere(Permission::edit_draft, environment, application))
    return std::move(denial).with_advice(errors::ProposeInsteadAdvice{});
  if (publishes && caller.has_permission(Permission::edit_draft, address)) {
    if (action == AuditAction::change_publish || action == AuditAction::change_approve)
      return std::move(denial).with_advice(errors::AskPublisherAdvice{});
    if (can_be_proposed(action)) {
      if (!is_user || application.empty()) return std::move(denial).with_advice(errors::ProposeInsteadAdvice{});
      const AccessScope scope{.environment = environment, .application = application};
      return Error(errors::UserMayOnlyPropose{.name = caller.name, .scope = caller.describe_scope(scope)})
          .with_advice(errors::ProposeInsteadAdvice{});
    }
  }
  if (!is_user || application.empty() || !caller.has_permission(Permission::read, environment, application))
    return denial;
  if (permission == Permission::emergency) return denial;  // The team's administrators cannot grant it.
  const bool has_owner = applies_to_team_shared_configs(permission) && application == caller.shared_application &&
                         caller.config_teams && caller.config_teams->contains(address.name);
  const Team* const team = services.user_directory->find_team(
      has_owner ? std::string_view(caller.config_teams->at(address.name)) : caller.application_team(application));
  const std::vector<MessageArg> names = team != nullptr ? list_team_admins(*team) : std::vector<MessageArg>();
  if (names.empty()) return denial;
  return std::move(denial).with_advice(errors::AskTeamAdvice{.team = team->name, .names = names});
}

// `address` names a config or, if some parts are empty, a larger scope.
Result<> authorize_and_audit(ServiceContext& services, const RequestContext& ctx, Permission permission,
                             AuditAction action, std::string_view target, const ConfigAddressParts& address) {
  auto allowed = ctx.caller->require_permission(permission, address.environment, address.application);
  if (allowed) return allowed;
  record_audit(services, ctx, ctx.caller->name, action, target, &allowed.error());
  return fail(add_denial_advice(services, *ctx.caller, std::move(allowed).error(), permission, action,
                                ConfigAddress::from_parts(address)));
}

}  // namespace

Result<> authorize(ServiceContext& services, const RequestContext& ctx, Permission permission, AuditAction action,
                   std::string_view audit_target, std::string_view environment, std::string_view application) {
  identity::narrow_to_authorized_access_keys(ctx.caller, permission, environment, application);
  return authorize_and_audit(services, ctx, permission, action, audit_target, {environment, application, {}, {}});
}

Result<> authorize(ServiceContext& services, const RequestContext& ctx, Permission permission, AuditAction action,
                   const ConfigAddress& address) {
  identity::narrow_to_authorized_access_keys(ctx.caller, permission, address.environment, address.application);
  if (ctx.caller->has_permission(permission, address)) return {};
  return authorize_and_audit(services, ctx, permission, action, address.to_string(),
                             {address.environment, address.application, address.cluster, address.name});
}

Result<> authorize_in_any_scope(ServiceContext& services, const RequestContext& ctx, Permission permission,
                                AuditAction action, std::string_view environment, std::string_view application,
                                std::optional<std::string_view> audit_target) {
  if (ctx.caller->has_permission_anywhere(permission, environment, application)) return {};
  return authorize(services, ctx, permission, action, audit_target.value_or(environment), environment, application);
}

Result<> authorize_seeing_scope(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                                std::string_view environment, std::string_view application) {
  if (ctx.caller->can_see_scope(environment, application)) return {};
  return authorize(services, ctx, Permission::read, action, environment, environment, application);
}

Result<> deny(ServiceContext& services, const RequestContext& ctx, AuditAction action, std::string_view audit_target,
              Error denial) {
  record_audit(services, ctx, ctx.caller->name, action, audit_target, &denial);
  return fail(std::move(denial));
}

Result<> mask_denial_as_not_found(const Result<>& auth_result, Error not_found_error) {
  if (auth_result) return {};
  return fail(std::move(not_found_error));
}

}  // namespace cc::service
