// Permission checks. Call them before looking anything up, so that a denial does not reveal whether an object exists.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/audit_action.h"
#include "server/service/context.h"

namespace cc::service {

// Fails unless the caller has `permission`. A denial is audited under `action` and `audit_target`, even in a dry run.
// May replace ctx.caller; see identity::narrow_to_authorized_access_keys().
Result<> authorize(ServiceContext& services, const RequestContext& ctx, Permission permission, AuditAction action,
                   std::string_view audit_target, std::string_view environment = {}, std::string_view application = {});
Result<> authorize(ServiceContext& services, const RequestContext& ctx, Permission permission, AuditAction action,
                   const ConfigAddress& address);
// Like authorize(), but succeeds if the caller has `permission` in any part of the scope. Used for lists, which must
// then filter their items. `audit_target` defaults to the environment.
Result<> authorize_in_any_scope(ServiceContext& services, const RequestContext& ctx, Permission permission,
                                AuditAction action, std::string_view environment = {},
                                std::string_view application = {}, std::optional<std::string_view> audit_target = {});
// Like authorize_in_any_scope(), for Caller::can_see_scope().
Result<> authorize_seeing_scope(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                                std::string_view environment = {}, std::string_view application = {});
// Audits a denial for another reason than a missing permission, and returns it.
Result<> deny(ServiceContext& services, const RequestContext& ctx, AuditAction action, std::string_view audit_target,
              Error denial);
// Replaces a denial with `not_found_error`. Use it when an object's scope is only known after looking it up: the denial
// would reveal that the object exists, and name its application.
Result<> mask_denial_as_not_found(const Result<>& auth_result, Error not_found_error);

}  // namespace cc::service
