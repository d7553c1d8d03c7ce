// Users and their roles. Visible with the permission `inspect` anywhere; changes require `manage_users` everywhere,
// changes of roles within their scope.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/identity/users.h"
#include "model/audit_action.h"
#include "model/roles.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

Result<Page<User>> list_users(ServiceContext& services, const RequestContext& ctx, const PageRequest& page);
Result<User> read_user(ServiceContext& services, const RequestContext& ctx,
                       const std::string& name);  // also the caller
// The roles of this user that the caller may see: all of its own, and those that apply somewhere in what it
// administers or audits. The others would name applications and teams.
std::vector<Grant> visible_grants(const identity::Caller& caller, const User& user);

// This cannot change the caller's own password.
Task<Result<CommitResult>> put_user(ServiceContext& services, const RequestContext& ctx,
                                    contract::PutUserRequest request);
// Resets the counts of failed logins of the user, on all nodes.
Task<Result<CommitResult>> unlock_user(ServiceContext& services, const RequestContext& ctx, std::string name);
Task<Result<CommitResult>> delete_user(ServiceContext& services, const RequestContext& ctx, std::string name);

// Whether the caller may grant and revoke roles in this scope. Writes an audit record if not.
Result<> authorize_grant(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                         std::string_view target, const Scope& scope);
// Checks its names, and that the parts of its scope can be combined.
Result<> validate_grant(const ServiceContext& services, const Grant& grant, bool revoke);
Task<Result<CommitResult>> change_grant(ServiceContext& services, const RequestContext& ctx, std::string user,
                                        Grant grant, bool revoke);

}  // namespace cc::service
