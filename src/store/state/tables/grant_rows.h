// Computes users' permissions from their direct grants and their teams.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/roles.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// `rows` must have the columns role, environment, application and team. Skips unknown roles.
std::vector<Grant> read_grant_rows(RowCursor rows);

// Returns the user with only the name, groups and direct grants set, or nullopt if the user is disabled or does not
// exist.
std::optional<User> find_enabled_user(Database& database, const std::string& name);

// Returns the user's direct and team grants, or none if the user is disabled or does not exist.
std::vector<Grant> load_effective_grants(Database& database, const std::string& user);

// Returns true if `grants` give the permission for the entire scope. An empty part of the scope stands for all.
bool is_granted(Database& database, const std::vector<Grant>& grants, Permission permission,
                std::string_view environment, std::string_view application, std::string_view config_name = {});
// Like the above, for a scope that may name a team.
bool is_granted(Database& database, const std::vector<Grant>& grants, Permission permission, const AccessScope& scope);

// Returns true if the user exists, and is disabled or does not have the permission for this scope.
bool is_user_denied(Database& database, const std::string& user, Permission permission, const AccessScope& scope);

}  // namespace cc::state
