// Users, grants and keys in the JSON format of docs/api.md; without hashes.
#pragma once

#include <vector>

#include <boost/json.hpp>

#include "base/clock.h"
#include "model/roles.h"
#include "server/identity/lockout.h"
#include "server/service/commit_result.h"

namespace cc::api::native {

namespace json = boost::json;

json::array grants_json(const std::vector<Grant>& grants);
// Includes the recent failed logins of the user.
json::object user_json(const User& user, const identity::Lockout::Status& trouble, Wall now);
json::object key_json(const AccessKey& key);
// Adds the member `dependents`, unless there are none.
void put_dependents(json::object& into, const std::vector<service::Dependent>& dependents);

}  // namespace cc::api::native
