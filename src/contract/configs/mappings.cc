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

const Codec& get_codec(TypeTag<MappingKind>) {
  return converting_codec<MappingKind, std::string, [](MappingKind kind) { return to_string(kind); },
                          parse_mapping_kind>([](json::object& named_schemas) {
    return make_enum_schema(named_schemas, "MappingKind", {}, enum_names(MappingKind::consul_datacenter));
  });
}

RecordDescriptor describe(TypeTag<Mapping> tag) {
  return make_record(tag, {.name = "MappingChange", .example = R"({"target": "order-service"})"},
                     mapping_kind_path_param<&Mapping::kind>(), mapped_name_path_param<&Mapping::name>(),
                     member<&Mapping::target>("target", kMappingTargetDescription));
}

RecordDescriptor describe(TypeTag<DeleteMappingRequest> tag) {
  return make_record(tag, {}, mapping_kind_path_param<&DeleteMappingRequest::kind>(),
                     mapped_name_path_param<&DeleteMappingRequest::name>());
}

RecordDescriptor describe(TypeTag<MappingInfo> tag) {
  using T = MappingInfo;
  return make_record(tag, {}, member<&T::kind>("kind").schema(kMappingKindSchema),
                     member<&T::name>("name", kMappedNameDescription),
                     member<&T::target>("target", kMappingTargetDescription));
}

MappingInfo to_mapping_info(const Mapping& mapping) {
  return {.kind = std::string(to_string(mapping.kind)), .name = mapping.name, .target = mapping.target};
}

RecordDescriptor describe(TypeTag<ListMappingsResponse> tag) {
  return make_record(
      tag,
      {.name = "Mappings",
       .example = R"({"items": [{"kind": "nacos-group", "name": "DEFAULT_GROUP", "target": "order-service"}]})"},
      member<&ListMappingsResponse::items>("items"));
}

RecordDescriptor describe(TypeTag<MappingImpact> tag) {
  using T = MappingImpact;
  return make_record(
      tag, {.name = "MappingLoss", .description = "The instances that would no longer get a config"},
      member<&T::address>("address"),
      member<&T::replacement_address>("instead", "The config that they would get. Absent: none").omit_empty(),
      member<&T::instance_count>("count"),
      member<&T::instances>("instances", "The names or addresses of the first five"));
}

RecordDescriptor describe(TypeTag<MappingPreview> tag) {
  using T = MappingPreview;
  return make_record(
      tag, {}, member<&T::impacts>("losses", "Only in a dry run").omit_empty(),
      member<&T::instances_incomplete>("may_have_more_instances",
                                       "A node has not answered or has just started, or the list is cut off")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<PutMappingResponse> tag) {
  return make_record(
      tag,
      {.name = "SavedMapping",
       .example = R"({"kind": "nacos-group", "name": "DEFAULT_GROUP", "target": "order-service", "revision": 43})"},
      flattened_member<&PutMappingResponse::mapping>(), member<&PutMappingResponse::revision>("revision"),
      flattened_member<&PutMappingResponse::preview>());
}

RecordDescriptor describe(TypeTag<DeleteMappingResponse> tag) {
  using T = DeleteMappingResponse;
  return make_record(
      tag, {.name = "RemovedMapping", .example = R"({"kind": "nacos-group", "name": "DEFAULT_GROUP", "revision": 44})"},
      member<&T::kind>("kind").schema(kMappingKindSchema), member<&T::name>("name", kMappedNameDescription),
      member<&T::revision>("revision"), flattened_member<&T::preview>());
}

}  // namespace cc::contract
