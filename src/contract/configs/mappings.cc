#include "contract/configs/mappings.h"

namespace cc::contract {
namespace {

constexpr std::string_view kAboutMappedName =
    "The name that clients send. For some dataIds of a group: `GROUP/PATTERN`, in which `*` stands for any text";
constexpr std::string_view kAboutMappingTarget =
    "An environment for a namespace, an application for a group, the name of a config for a dataId, a cluster for a "
    "label, `local` for a data center";
constexpr std::string_view kIsMappingKind = R"({"$ref": "#/components/schemas/MappingKind"})";

template <auto pointer>
auto mapping_kind_in_path() {
  return in_path<pointer>("kind", "The kind of the name", R"("nacos-group")");
}
template <auto pointer>
auto mapped_name_in_path() {
  return in_path<pointer>("name", kAboutMappedName, R"("DEFAULT_GROUP")");
}

}  // namespace

const Type& type_of(Of<MappingKind>) {
  return converted<MappingKind, std::string, [](MappingKind kind) { return to_string(kind); }, parse_mapping_kind>(
      [](json::object& named) {
        return words_schema(named, "MappingKind", {}, words_until(MappingKind::consul_datacenter));
      });
}

Record describe(Of<Mapping> of) {
  return record(of, {.name = "MappingChange", .example = R"({"target": "order-service"})"},
                mapping_kind_in_path<&Mapping::kind>(), mapped_name_in_path<&Mapping::name>(),
                member<&Mapping::target>("target", kAboutMappingTarget));
}

Record describe(Of<MappedName> of) {
  return record(of, {}, mapping_kind_in_path<&MappedName::kind>(), mapped_name_in_path<&MappedName::name>());
}

Record describe(Of<ShownMapping> of) {
  using T = ShownMapping;
  return record(of, {}, member<&T::kind>("kind").schema(kIsMappingKind), member<&T::name>("name", kAboutMappedName),
                member<&T::target>("target", kAboutMappingTarget));
}

ShownMapping shown_mapping(const Mapping& mapping) {
  return {.kind = std::string(to_string(mapping.kind)), .name = mapping.name, .target = mapping.target};
}

Record describe(Of<Mappings> of) {
  return record(
      of,
      {.name = "Mappings",
       .example = R"({"items": [{"kind": "nacos-group", "name": "DEFAULT_GROUP", "target": "order-service"}]})"},
      member<&Mappings::items>("items"));
}

Record describe(Of<MappingLoss> of) {
  using T = MappingLoss;
  return record(
      of, {.name = "MappingLoss", .description = "The instances that would no longer get a config"},
      member<&T::key>("key"), member<&T::instead>("instead", "The config that they would get. Absent: none").if_set(),
      member<&T::count>("count"), member<&T::instances>("instances", "The names or addresses of the first five"));
}

Record describe(Of<MappingPreview> of) {
  using T = MappingPreview;
  return record(of, {}, member<&T::losses>("losses", "Only in a dry run").if_set(),
                member<&T::may_have_more_instances>(
                    "may_have_more_instances", "A node has not answered or has just started, or the list is cut off")
                    .if_set());
}

Record describe(Of<SavedMapping> of) {
  return record(
      of,
      {.name = "SavedMapping",
       .example = R"({"kind": "nacos-group", "name": "DEFAULT_GROUP", "target": "order-service", "revision": 43})"},
      flat<&SavedMapping::mapping>(), member<&SavedMapping::revision>("revision"), flat<&SavedMapping::preview>());
}

Record describe(Of<RemovedMapping> of) {
  using T = RemovedMapping;
  return record(
      of, {.name = "RemovedMapping", .example = R"({"kind": "nacos-group", "name": "DEFAULT_GROUP", "revision": 44})"},
      member<&T::kind>("kind").schema(kIsMappingKind), member<&T::name>("name", kAboutMappedName),
      member<&T::revision>("revision"), flat<&T::preview>());
}

}  // namespace cc::contract
