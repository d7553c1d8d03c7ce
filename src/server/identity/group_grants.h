// Mapping from groups of the single sign-on provider to roles.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

#include "base/result.h"
#include "model/roles.h"

namespace cc::identity {

using GroupGrants = std::map<std::string, std::vector<Grant>, std::less<>>;  // by group

// "GROUP=ROLE[@ENVIRONMENT[/APPLICATION]]", separated by commas; * stands for all. A group may occur several times:
//   platform=admin, shop-team=publisher@dev/shop, shop-team=viewer@*/shop
// A group with commas is in double quotation marks: "CN=ops,OU=groups"=admin. invalid_argument names the invalid part.
Result<GroupGrants> parse_group_grants(std::string_view text);

// The claim with this name, or else with this path: "realm_access.roles". Null if there is none.
const boost::json::value* find_claim(const boost::json::object& claims, std::string_view name);

// invalid_argument if the provider only says where to ask for the groups of the user, as Microsoft Entra ID does for
// users in more than 200 groups. Without their groups, they would lose all roles. `name`: the claim with the groups.
Result<> check_groups_given(const boost::json::object& claims, std::string_view name);

}  // namespace cc::identity
