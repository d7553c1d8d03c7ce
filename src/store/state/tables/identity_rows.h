// Loads the users, access keys and teams, which a node keeps in memory.
#pragma once

#include <span>

#include "store/state/sqlite/database.h"
#include "store/state/state.h"

namespace cc::state {

std::optional<User> find_user(Database& database, const std::string& name);  // without grants
// Returns the keys that are neither revoked nor expired, by ID. Does not set AccessKey::paused.
std::vector<AccessKey> load_keys_created_by(Database& database, const std::string& user, Timestamp now);
std::vector<std::string> load_token_public_keys(Database& database);  // sorted
Result<std::vector<User>> load_users(Database& database);             // sorted by name
// These two skip names and IDs that do not exist.
Result<std::vector<User>> load_users(Database& database, std::span<const std::string> names);
std::vector<AccessKey> load_access_keys(Database& database, std::span<const std::string> ids);
std::vector<RevokedToken> load_revoked_tokens(Database& database);
Result<IdentityData> load_identity_data(Database& database);
// For a caller that has the current applications and teams already.
Result<IdentityData> load_identity_data(Database& database, std::vector<Application> applications,
                                        std::vector<Team> teams);

}  // namespace cc::state
