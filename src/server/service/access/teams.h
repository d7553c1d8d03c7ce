// Manages teams. A team is visible to its members and to callers with the permission `inspect` for some of its
// applications. Creating or deleting one requires `manage_users` everywhere; other changes require the permission for
// the team's applications.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/identity/teams.h"
#include "model/audit_action.h"
#include "model/team.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"

namespace cc::service {

// Like authorize(), but for all applications of `team`, which need not exist. An empty `environment` means all
// environments.
Result<> authorize_for_team(ServiceContext& services, const RequestContext& ctx, Permission permission,
                            AuditAction action, std::string_view audit_target, const std::string& team,
                            const std::string& environment = {});

// Returns the user's teams that the caller may see, sorted.
std::vector<std::string> visible_teams(const ServiceContext& services, const identity::Caller& caller,
                                       const User& user);
// Returns the team without the parts that the caller may not see. Meant for the response to a change, so it does not
// check access to the team itself.
Result<contract::TeamResponse> describe_team(const ServiceContext& services, const RequestContext& ctx,
                                             const std::string& name);

Result<Page<contract::TeamResponse>> list_teams(ServiceContext& services, const RequestContext& ctx,
                                                const PageRequest& page);
Result<contract::TeamResponse> read_team(ServiceContext& services, const RequestContext& ctx,
                                         const contract::TeamRef& request);

Task<Result<CommitResult>> put_team(ServiceContext& services, const RequestContext& ctx,
                                    contract::PutTeamRequest request);
Task<Result<CommitResult>> delete_team(ServiceContext& services, const RequestContext& ctx, std::string name);
// To add a member, the caller must be allowed to grant each role of the team.
Task<Result<CommitResult>> add_or_remove_team_member(ServiceContext& services, const RequestContext& ctx,
                                                     contract::TeamMemberRequest request, bool remove);
// To grant a role, the caller must be allowed to grant it to a user. A team can give up each of its roles.
Task<Result<CommitResult>> add_or_revoke_team_grant(ServiceContext& services, const RequestContext& ctx,
                                                    contract::TeamGrantRequest request, bool revoke);
Task<Result<CommitResult>> put_team_rules(ServiceContext& services, const RequestContext& ctx,
                                          contract::PutTeamRulesRequest request);

}  // namespace cc::service
