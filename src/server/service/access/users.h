// Manages users and their roles. Reading requires the permission `inspect` in any scope. Changing a user requires
// `manage_users` everywhere; changing a role requires it in the role's scope.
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
// Users can always read their own record.
Result<User> read_user(ServiceContext& services, const RequestContext& ctx, const std::string& name);
// Returns the user's grants that the caller may see: all if they are the caller's own, otherwise those that overlap a
// scope that it administers or audits. The others would leak application and team names.
std::vector<Grant> visible_grants(const identity::Caller& caller, const User& user);

// Creates or updates a user. Cannot change the caller's own password; use set_password() for that.
Task<Result<CommitResult>> put_user(ServiceContext& services, const RequestContext& ctx,
                                    contract::PutUserRequest request);
// Resets the counts of failed logins of the user, on all nodes.
Task<Result<CommitResult>> unlock_user(ServiceContext& services, const RequestContext& ctx, std::string name);
Task<Result<CommitResult>> delete_user(ServiceContext& services, const RequestContext& ctx, std::string name);

// Like authorize(), for creating, changing or deleting a user, or setting a password. No access key may do that,
// because it could then log in as a person.
Result<> authorize_account_management(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                                      std::string_view user);

// Like authorize(), for Caller::can_grant().
Result<> authorize_grant(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                         std::string_view audit_target, const Grant& grant);
// Fails if `user` is the caller, whose new role or membership would outlast the role that allowed it. Global
// administrators are exempt, since they can create users anyway.
Result<> authorize_grantee(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                           std::string_view audit_target, std::string_view user);
// Checks that the names in the grant's scope are valid and can be combined.
Result<> validate_grant(const Grant& grant, bool is_revocation);
Task<Result<CommitResult>> add_or_revoke_grant(ServiceContext& services, const RequestContext& ctx, std::string user,
                                               Grant grant, bool revoke);

}  // namespace cc::service
