// What the provider of single sign-on says about a user: groups, and how the user has authenticated.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

#include "base/result.h"

namespace cc::identity {

// The claim with this name, or else with this path: "realm_access.roles". Null if there is none.
const boost::json::value* find_claim(const boost::json::object& claims, std::string_view name);
// The text of that claim, or the texts in its list.
std::vector<std::string> get_claim_strings(const boost::json::object& claims, std::string_view name);

// invalid_argument if the provider only says where to ask for the groups of the user, as Microsoft Entra ID does for
// users in more than 200 groups. Without their groups, they would lose all roles. `claim_name`: the claim with the
// groups.
Result<> check_groups_claim(const boost::json::object& claims, std::string_view claim_name);

// The values of a setting, which are separated by commas.
std::vector<std::string> parse_accepted_claim_values(std::string_view setting);
// permission_denied unless the claim ("acr" or "amr") has one of the `accepted_values` values, or there are none.
Result<> check_second_factor(const boost::json::object& claims, std::string_view claim_name,
                             const std::vector<std::string>& accepted_values);

}  // namespace cc::identity
