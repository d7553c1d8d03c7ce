// The permissions of users according to the table role_grant.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/roles.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Empty for a user who is disabled or does not exist.
std::vector<Grant> grants_of(Database& database, const std::string& user);

// Whether the grants give the permission for all of this scope. An empty name stands for all.
bool is_granted(Database& database, const std::vector<Grant>& grants, Permission permission,
                std::string_view environment, std::string_view application);

// Whether there is such a user, who is disabled or lacks the permission for this scope.
bool lacks_permission(Database& database, const std::string& user, Permission permission, std::string_view environment,
                      std::string_view application);

}  // namespace cc::state
