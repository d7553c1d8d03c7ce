// Roles, their permissions, and grants.
#pragma once

#include <string>
#include <vector>

#include "contract/common.h"
#include "model/roles.h"

namespace cc::contract {

const Type& type_of(Of<Role>);
Record describe(Of<Grant>);
// For flat(): a Grant in a request, where the parts of its scope need not be sent.
const Record& grant_in_request();

// With words, since a newer server may have more roles and permissions.
struct RoleSummary {
  std::string name;
  std::vector<std::string> permissions;
  std::string description;
};
Record describe(Of<RoleSummary>);

struct Roles {
  std::vector<RoleSummary> items;
};
Record describe(Of<Roles>);

inline constexpr Operation<Nothing, Roles> kListRoles{{.path = "/v1/roles",
                                                       .id = "listRoles",
                                                       .tag = "Identity",
                                                       .summary = "List roles",
                                                       .accepts = kConsistency,
                                                       .successes = {{{200, "All roles with their permissions"}}},
                                                       .never = {403}}};

}  // namespace cc::contract
