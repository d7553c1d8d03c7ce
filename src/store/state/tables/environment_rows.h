// Reads the tables environment, application and cluster. All lists are in order of name.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/types.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

std::vector<Environment> load_environments(Database& db);

std::vector<Application> load_applications(Database& db);
bool application_exists(Database& db, const std::string& name);
std::optional<Application> find_application(Database& db, const std::string& name);
// Fails with permission_denied if the environment takes only declared applications, and so refuses this one.
Result<> check_application_declared(Database& db, const std::string& environment, const std::string& name);
// Calls `visitor` for the applications after this name, until it returns false.
void for_each_application(Database& db, const std::string& after_name, const std::function<bool(Application)>& visitor);

// An empty `environment` or `application` matches any.
std::vector<ConfigCluster> load_clusters(Database& db, const std::string& environment, const std::string& application);

// Describes each row of the view `reference` that names a missing environment or application. No command may leave one.
// Reads all configs and access keys, as committed.
std::vector<std::string> find_dangling_references(Database& db);

}  // namespace cc::state
