#include "contract/configs/mappings.h"

namespace cc::contract {
namespace {

constexpr std::string_view kMappedNameDescription =
    "The name that clients send. For some dataIds of a group: `GROUP/PATTERN`, in which `*` stands for any text";
constexpr std::string_view kMappingTargetDescription =
    "An environment for a namespace, an application for a group, the name of a config for a dataId, a cluster for a "
    "label, `local` for a data center";
constexpr std::string_view kMappingKindSchema = R"({"$ref": "#/components/schemas/MappingKind"})";

template <auto pointer>
auto mapping_kind_path_param() {
  return path_param<pointer>("kind", "The kind of the name", R"("nacos-group")");
}
template <auto pointer>
auto mapped_name_path_param() {
  return path_param<pointer>("name", kMappedNameDescription, R"("DEFAULT_GROUP")");
}

}  // namespace

const Codec& get_codec(TypeTag<NameMappingKind>) {
  return converting_codec<NameMappingKind, std::string, [](NameMappingKind kind) { return to_string(kind); },
                          parse_mapping_kind>([](json::object& named_schemas) {
    return make_enum_schema(named_schemas, "MappingKind", {}, enum_names(NameMappingKind::consul_datacenter));
  });
}

RecordDescriptor describe(TypeTag<NameMappingEntry> tag) {
  return make_descriptor(tag, {.name = "MappingChange", .example = R"({"target": "order-service"})"},
                         mapping_kind_path_param<&NameMappingEntry::kind>(),
                         mapped_name_path_param<&NameMappingEntry::name>(),
                         member<&NameMappingEntry::target>("target", kMappingTargetDescription));
}

RecordDescriptor describe(TypeTag<DeleteNameMappingRequest> tag) {
  return make_descriptor(tag, {}, mapping_kind_path_param<&DeleteNameMappingRequest::kind>(),
                         mapped_name_path_param<&DeleteNameMappingRequest::name>());
}

RecordDescriptor describe(TypeTag<NameMappingInfo> tag) {
  using T = NameMappingInfo;
  return make_descriptor(tag, {}, member<&T::kind>("kind").with_schema(kMappingKindSchema),
                         member<&T::name>("name", kMappedNameDescription),
                         member<&T::target>("target", kMappingTargetDescription));
}

NameMappingInfo to_mapping_info(const NameMappingEntry& mapping) {
  return {.kind = std::string(to_string(mapping.kind)), .name = mapping.name, .target = mapping.target};
}

RecordDescriptor describe(TypeTag<ListNameMappingsResponse> tag) {
  return make_descriptor(
      tag,
      {.name = "Mappings",
       .example = R"({"items": [{"kind": "nacos-group", "name": "DEFAULT_GROUP", "target": "order-service"}]})"},
      member<&ListNameMappingsResponse::items>("items"));
}

RecordDescriptor describe(TypeTag<NameMappingImpact> tag) {
  using T = NameMappingImpact;
  return make_descriptor(
      tag, {.name = "MappingLoss", .description = "The instances that would no longer get a config"},
      member<&T::address>("address"),
      member<&T::replacement_address>("instead", "The config that they would get. Absent: none").omit_empty(),
      member<&T::instance_count>("count"),
      member<&T::instances>("instances", "The names or addresses of the first five"));
}

RecordDescriptor describe(TypeTag<NameMappingPreview> tag) {
  using T = NameMappingPreview;
  return make_descriptor(
      tag, {}, member<&T::impacts>("losses", "Only in a dry run").omit_empty(),
      member<&T::instances_incomplete>("may_have_more_instances",
                                       "A node has not answered or has just started, or the list is cut off")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<PutNameMappingResponse> tag) {
  return make_descriptor(
      tag,
      {.name = "SavedMapping",
       .example = R"({"kind": "nacos-group", "name": "DEFAULT_GROUP", "target": "order-service", "revision": 43})"},
      flattened_member<&PutNameMappingResponse::mapping>(), member<&PutNameMappingResponse::revision>("revision"),
      flattened_member<&PutNameMappingResponse::preview>());
}

RecordDescriptor describe(TypeTag<DeleteNameMappingResponse> tag) {
  using T = DeleteNameMappingResponse;
  return make_descriptor(
      tag, {.name = "RemovedMapping", .example = R"({"kind": "nacos-group", "name": "DEFAULT_GROUP", "revision": 44})"},
      member<&T::kind>("kind").with_schema(kMappingKindSchema), member<&T::name>("name", kMappedNameDescription),
      member<&T::revision>("revision"), flattened_member<&T::preview>());
}

}  // namespace cc::contract
