// Mappings of the names that clients of other products send.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "contract/common.h"
#include "model/name_mappings.h"

namespace cc::contract {

const Type& type_of(Of<MappingKind>);
Record describe(Of<Mapping>);  // as a request

struct MappedName {
  MappingKind kind = MappingKind::nacos_namespace;
  std::string name;
};
Record describe(Of<MappedName>);

// In responses the kind is a word, since a newer server may have more kinds.
struct ShownMapping {
  std::string kind, name, target;
};
Record describe(Of<ShownMapping>);
ShownMapping shown_mapping(const Mapping& mapping);

struct Mappings {
  std::vector<ShownMapping> items;
};
Record describe(Of<Mappings>);

// The instances that would no longer get a config.
struct MappingLoss {
  std::string key{}, instead{};
  std::uint64_t count = 0;
  std::vector<std::string> instances{};
};
Record describe(Of<MappingLoss>);

struct MappingPreview {
  std::vector<MappingLoss> losses{};
  bool may_have_more_instances = false;
  bool empty() const { return losses.empty() && !may_have_more_instances; }
};
Record describe(Of<MappingPreview>);

struct SavedMapping {
  ShownMapping mapping;
  Revision revision = 0;
  MappingPreview preview{};
};
Record describe(Of<SavedMapping>);

struct RemovedMapping {
  std::string kind, name;
  Revision revision = 0;
  MappingPreview preview{};
};
Record describe(Of<RemovedMapping>);

inline constexpr std::string_view kAboutChangingMappings =
    "Needs an administrator of all environments. If clients would get other configs of an environment that needs "
    "approvals or is frozen, it also needs an emergency reason. If instances would lose configs, a dry run names them, "
    "with status 200.";

inline constexpr Operation<Nothing, Mappings> kListMappings{
    {.path = "/v1/mappings",
     .id = "listMappings",
     .tag = "Places",
     .summary = "List the mappings of names",
     .description = "Mappings to places and configs in which the caller may read nothing are omitted. A caller who may "
                    "edit drafts gets all mappings of dataIds, because an import needs them.",
     .accepts = kConsistency,
     .successes = {{{200, "All mappings, by kind and name"}}}}};

inline constexpr Operation<Mapping, SavedMapping> kPutMapping{
    {.method = Method::put,
     .path = "/v1/mappings/{kind}/{name...}",
     .id = "putMapping",
     .tag = "Places",
     .summary = "Map a name that clients of Nacos, Spring or Consul send",
     .description = kAboutChangingMappings,
     .accepts = kChange | kEmergency,
     .successes = {{{200, "The mapping was changed"}, {201, "The mapping was created"}}},
     .further_errors = {404}}};

inline constexpr Operation<MappedName, RemovedMapping> kDeleteMapping{{.method = Method::delete_,
                                                                       .path = "/v1/mappings/{kind}/{name...}",
                                                                       .id = "deleteMapping",
                                                                       .tag = "Places",
                                                                       .summary = "Delete a mapping",
                                                                       .description = kAboutChangingMappings,
                                                                       .accepts = kChange | kEmergency,
                                                                       .successes = {{{200, "Deleted"}}},
                                                                       .further_errors = {404}}};

}  // namespace cc::contract
