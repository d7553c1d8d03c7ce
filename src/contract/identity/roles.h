// Roles, their permissions, and grants.
#pragma once

#include <string>
#include <vector>

#include "contract/common.h"
#include "model/roles.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<Role>);
RecordDescriptor describe(TypeTag<Grant>);
// For flattened_member(): a Grant in a request, where the parts of its scope need not be sent.
const RecordDescriptor& grant_request_descriptor();

// Uses strings instead of enums, since a newer server may have more roles and permissions.
struct RoleSummary {
  std::string name;
  std::vector<std::string> permissions;
  std::string description;
};
RecordDescriptor describe(TypeTag<RoleSummary>);

struct ListRolesResponse {
  std::vector<RoleSummary> items;
};
RecordDescriptor describe(TypeTag<ListRolesResponse>);

inline constexpr Operation<Empty, ListRolesResponse> kListRoles{
    {.path = "/v1/roles",
     .id = "listRoles",
     .tag = "Identity",
     .summary = "List roles",
     .responses = {{{200, "All roles with their permissions"}}},
     .excluded_statuses = {403}}};

}  // namespace cc::contract
