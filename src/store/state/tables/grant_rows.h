// The permissions of users according to their own grants and their teams.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/roles.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// `rows` has the columns role, environment, application and team. Unknown roles are left out.
std::vector<Grant> read_grant_rows(RowCursor rows);

// With only the name, the groups and the user's own grants. nullopt if the user is disabled or does not exist.
std::optional<User> find_enabled_user(Database& database, const std::string& name);

// The user's own grants and those of its teams. Empty for a user who is disabled or does not exist.
std::vector<Grant> load_effective_grants(Database& database, const std::string& user);

// Whether the grants give the permission for all of this scope. An empty name stands for all. `config_name`: its name.
bool is_granted(Database& database, const std::vector<Grant>& grants, Permission permission,
                std::string_view environment, std::string_view application, std::string_view config_name = {});

// Whether there is such a user, who is disabled or lacks the permission for this scope.
bool is_user_denied(Database& database, const std::string& user, Permission permission, std::string_view environment,
                    std::string_view application);

}  // namespace cc::state
