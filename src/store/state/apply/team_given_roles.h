// The direct roles that a team gave a member. Such a role was granted by someone who could do so only through that
// team, and it ends with the membership.
#pragma once

#include <string>
#include <vector>

#include "model/roles.h"
#include "store/state/apply/apply_context.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Returns the team of `user` through which the command's actor grants roles in `scope`. Returns an empty string if
// there is none, or if the actor has that right without a team.
std::string find_giving_team(ApplyContext& context, const std::string& user, const AccessScope& scope);

// Returns true if the user has this direct role, and a team gave it.
bool is_given_by_team(Database& database, const std::string& user, const Grant& grant);
// Returns the direct roles of `user` that `team` gave, or with an empty `team` those that no team gave.
std::vector<Grant> load_roles_given_by(Database& database, const std::string& user, const std::string& team);

// Revokes the roles of users who have left the team that gave them, and audits that. Call it after auditing any change
// that can end a membership.
void end_roles_of_former_members(ApplyContext& context);

}  // namespace cc::state
