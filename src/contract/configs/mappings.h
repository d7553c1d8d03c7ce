// Mappings of the names that clients of other products send.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "contract/common.h"
#include "model/name_mappings.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<NameMappingKind>);
RecordDescriptor describe(TypeTag<NameMappingEntry>);  // as a request

struct DeleteNameMappingRequest {
  NameMappingKind kind = NameMappingKind::nacos_namespace;
  std::string name;
};
RecordDescriptor describe(TypeTag<DeleteNameMappingRequest>);

// In responses the kind is a string, since a newer server may have more kinds.
struct NameMappingInfo {
  std::string kind, name, target;
};
RecordDescriptor describe(TypeTag<NameMappingInfo>);
NameMappingInfo to_mapping_info(const NameMappingEntry& mapping);

struct ListNameMappingsResponse {
  std::vector<NameMappingInfo> items;
};
RecordDescriptor describe(TypeTag<ListNameMappingsResponse>);

// The instances that would no longer get a config.
struct NameMappingImpact {
  std::string address{}, replacement_address{};
  std::uint64_t instance_count = 0;
  std::vector<std::string> instances{};
};
RecordDescriptor describe(TypeTag<NameMappingImpact>);

struct NameMappingPreview {
  std::vector<NameMappingImpact> impacts{};
  bool instances_incomplete = false;
  bool empty() const { return impacts.empty() && !instances_incomplete; }
};
RecordDescriptor describe(TypeTag<NameMappingPreview>);

struct PutNameMappingResponse {
  NameMappingInfo mapping;
  Revision revision = 0;
  NameMappingPreview preview{};
};
RecordDescriptor describe(TypeTag<PutNameMappingResponse>);

struct DeleteNameMappingResponse {
  std::string kind, name;
  Revision revision = 0;
  NameMappingPreview preview{};
};
RecordDescriptor describe(TypeTag<DeleteNameMappingResponse>);

inline constexpr std::string_view kNameMappingChangeDescription =
    "Needs an administrator of all environments. If clients would get other configs of an environment that needs "
    "approvals or is frozen, or running instances other contents where steps are required, it also needs an emergency "
    "reason. If instances would lose configs, a dry run names them, with status 200.";

inline constexpr Operation<Empty, ListNameMappingsResponse> kListNameMappings{
    {.path = "/v1/mappings",
     .id = "listMappings",
     .tag = "Scopes",
     .summary = "List the mappings of names",
     .description = "Mappings to scopes and configs in which the caller may read nothing are omitted. A caller who may "
                    "edit drafts gets all mappings of dataIds, because an import needs them.",
     .responses = {{{200, "All mappings, by kind and name"}}}}};

inline constexpr Operation<NameMappingEntry, PutNameMappingResponse> kPutNameMapping{
    {.method = Method::put,
     .path = "/v1/mappings/{kind}/{name...}",
     .id = "putMapping",
     .tag = "Scopes",
     .summary = "Map a name that clients of Nacos, Spring or Consul send",
     .description = kNameMappingChangeDescription,
     .features = kMutation | kAcceptsEmergencyHeader,
     .responses = {{{200, "The mapping was changed"}, {201, "The mapping was created"}}}}};

inline constexpr Operation<DeleteNameMappingRequest, DeleteNameMappingResponse> kDeleteNameMapping{
    {.method = Method::delete_,
     .path = "/v1/mappings/{kind}/{name...}",
     .id = "deleteMapping",
     .tag = "Scopes",
     .summary = "Delete a mapping",
     .description = kNameMappingChangeDescription,
     .features = kMutation | kAcceptsEmergencyHeader,
     .responses = {{{200, "Deleted"}}}}};

}  // namespace cc::contract
