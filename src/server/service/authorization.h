// Checks whether the caller may do what a request asks for.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "model/audit_action.h"
#include "server/service/context.h"

namespace cc::service {

// Checks a permission. Writes an audit record if it is refused, also for a dry run.
Result<> authorize(ServiceContext& services, const RequestContext& ctx, Permission permission, AuditAction action,
                   std::string_view target, std::string_view environment = {}, std::string_view application = {});
Result<> authorize(ServiceContext& services, const RequestContext& ctx, Permission permission, AuditAction action,
                   const ConfigAddress& address);
// For lists: refuses only callers who may see nothing at all.
Result<> authorize_anywhere(ServiceContext& services, const RequestContext& ctx, Permission permission,
                            AuditAction action, std::string_view environment = {}, std::string_view application = {});
// For an object whose scope is known only after it was looked up: turns a refusal into the error for a missing object,
// which has the message `not_found_error`. The refusal would show that the object exists, and name its application.
Result<> mask_denial_as_not_found(const Result<>& authorization, Error not_found_error);

}  // namespace cc::service
