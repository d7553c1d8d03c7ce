// Mappings of the names that clients of other products send.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "contract/common.h"
#include "model/name_mappings.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<MappingKind>);
RecordDescriptor describe(TypeTag<Mapping>);  // as a request

struct DeleteMappingRequest {
  MappingKind kind = MappingKind::nacos_namespace;
  std::string name;
};
RecordDescriptor describe(TypeTag<DeleteMappingRequest>);

// In responses the kind is a string, since a newer server may have more kinds.
struct MappingInfo {
  std::string kind, name, target;
};
RecordDescriptor describe(TypeTag<MappingInfo>);
MappingInfo to_mapping_info(const Mapping& mapping);

struct ListMappingsResponse {
  std::vector<MappingInfo> items;
};
RecordDescriptor describe(TypeTag<ListMappingsResponse>);

// The instances that would no longer get a config.
struct MappingImpact {
  std::string address{}, replacement_address{};
  std::uint64_t instance_count = 0;
  std::vector<std::string> instances{};
};
RecordDescriptor describe(TypeTag<MappingImpact>);

struct MappingPreview {
  std::vector<MappingImpact> impacts{};
  bool instances_incomplete = false;
  bool empty() const { return impacts.empty() && !instances_incomplete; }
};
RecordDescriptor describe(TypeTag<MappingPreview>);

struct PutMappingResponse {
  MappingInfo mapping;
  Revision revision = 0;
  MappingPreview preview{};
};
RecordDescriptor describe(TypeTag<PutMappingResponse>);

struct DeleteMappingResponse {
  std::string kind, name;
  Revision revision = 0;
  MappingPreview preview{};
};
RecordDescriptor describe(TypeTag<DeleteMappingResponse>);

inline constexpr std::string_view kMappingChangeDescription =
    "Needs an administrator of all environments. If clients would get other configs of an environment that needs "
    "approvals or is frozen, it also needs an emergency reason. If instances would lose configs, a dry run names them, "
    "with status 200.";

inline constexpr Operation<Empty, ListMappingsResponse> kListMappings{
    {.path = "/v1/mappings",
     .id = "listMappings",
     .tag = "Places",
     .summary = "List the mappings of names",
     .description = "Mappings to places and configs in which the caller may read nothing are omitted. A caller who may "
                    "edit drafts gets all mappings of dataIds, because an import needs them.",
     .features = kConsistency,
     .responses = {{{200, "All mappings, by kind and name"}}}}};

inline constexpr Operation<Mapping, PutMappingResponse> kPutMapping{
    {.method = Method::put,
     .path = "/v1/mappings/{kind}/{name...}",
     .id = "putMapping",
     .tag = "Places",
     .summary = "Map a name that clients of Nacos, Spring or Consul send",
     .description = kMappingChangeDescription,
     .features = kMutation | kEmergency,
     .responses = {{{200, "The mapping was changed"}, {201, "The mapping was created"}}},
     .extra_statuses = {404}}};

inline constexpr Operation<DeleteMappingRequest, DeleteMappingResponse> kDeleteMapping{
    {.method = Method::delete_,
     .path = "/v1/mappings/{kind}/{name...}",
     .id = "deleteMapping",
     .tag = "Places",
     .summary = "Delete a mapping",
     .description = kMappingChangeDescription,
     .features = kMutation | kEmergency,
     .responses = {{{200, "Deleted"}}},
     .extra_statuses = {404}}};

}  // namespace cc::contract
