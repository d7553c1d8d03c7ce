// Teams. Visible to their members, and with the permission `inspect` for a part of their applications. Creating and
// deleting one requires `manage_users` everywhere; other changes require the permission for its applications.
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

// As authorize(), for all applications of the team. Whether the team exists does not matter. Empty `environment`: in
// all.
Result<> authorize_for_team(Context& context, const Call& call, Permission permission, AuditAction action,
                            std::string_view target, const std::string& team, const std::string& environment = {});

// Those teams of the user that the caller may see, sorted.
std::vector<std::string> visible_teams(const Context& context, const identity::Caller& caller, const User& user);
// The team without what the caller may not see. For the response to a change, so it checks no permission.
Result<contract::ShownTeam> shown_team(const Context& context, const Call& call, const std::string& name);

Result<Page<contract::ShownTeam>> list_teams(Context& context, const Call& call, const PageRequest& page);
Result<contract::ShownTeam> read_team(Context& context, const Call& call, const contract::TeamName& which);

Task<Result<CommitResult>> put_team(Context& context, const Call& call, contract::TeamChange change);
Task<Result<CommitResult>> delete_team(Context& context, const Call& call, std::string name);
// To add a member, the caller must be allowed to grant each role of the team.
Task<Result<CommitResult>> change_team_member(Context& context, const Call& call, contract::TeamMemberRequest change,
                                              bool remove);
// To grant a role, the caller must be allowed to grant it to a user. A team can give up each of its roles.
Task<Result<CommitResult>> change_team_grant(Context& context, const Call& call, contract::TeamGrantRequest change,
                                             bool revoke);
Task<Result<CommitResult>> put_team_rules(Context& context, const Call& call, contract::TeamRulesChange change);

}  // namespace cc::service
