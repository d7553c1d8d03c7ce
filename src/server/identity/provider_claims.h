// Reads the SSO provider's claims about a user: group memberships and authentication methods.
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

// Fails with invalid_argument if the provider sent only a link to the user's groups instead of the claim, as Microsoft
// Entra ID does above 200 groups. Treating that as no groups would strip the user of all roles.
Result<> check_groups_claim(const boost::json::object& claims, std::string_view claim_name);

// Splits a comma-separated setting.
std::vector<std::string> parse_accepted_claim_values(std::string_view setting);
// Fails with permission_denied unless the claim ("acr" or "amr") has one of `accepted_values`, or that list is empty.
Result<> check_second_factor(const boost::json::object& claims, std::string_view claim_name,
                             const std::vector<std::string>& accepted_values);

}  // namespace cc::identity
