// Reads the tables environment, application and cluster. All lists are in order of name.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "model/types.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

std::vector<Environment> all_environments(Database& db);

std::vector<Application> all_applications(Database& db);
std::optional<Application> find_application(Database& db, const std::string& name);
// Calls `each` for the applications after this name, until it returns false.
void walk_applications(Database& db, const std::string& after, const std::function<bool(Application)>& each);

// "" is any environment or application.
std::vector<Cluster> find_clusters(Database& db, const std::string& environment, const std::string& application);

}  // namespace cc::state
