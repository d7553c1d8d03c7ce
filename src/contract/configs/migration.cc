#include "contract/configs/migration.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<MigratedConfig> tag) {
  using T = MigratedConfig;
  return make_descriptor(
      tag, {.name = "MigratedConfig", .example = R"({"address": "prod/order-service/default/application.yaml",
                   "source": "nacos:public", "changed_here": false, "deleted": false})"},
      member<&T::address>("address"), member<&T::source>("source", "The source given in the import, or unknown"),
      member<&T::modified_locally>("changed_here", "Whether it was published or deleted after its last import"),
      member<&T::deleted>("deleted"));
}

RecordDescriptor describe(TypeTag<ImportCheckpoint> tag) {
  return make_descriptor(
      tag, {.name = "ImportMark", .example = R"({"name": "apollo/user/zhang", "value": "done"})"},
      member<&ImportCheckpoint::name>("name", "Up to 1,024 bytes"),
      member<&ImportCheckpoint::value>("value", "Up to 128 bytes, which are not encrypted. Empty: delete the mark"));
}

RecordDescriptor describe(TypeTag<ListMigratedConfigsRequest> tag) {
  using T = ListMigratedConfigsRequest;
  return make_descriptor(tag, {}, environment_path_param<&T::environment>(), flattened_member<&T::page>());
}

RecordDescriptor describe(TypeTag<ListImportMarksRequest> tag) {
  using T = ListImportMarksRequest;
  return make_descriptor(tag, {}, query_param<&T::prefix>("prefix", "Only names that begin with it"),
                         flattened_member<&T::page>());
}

RecordDescriptor describe(TypeTag<PutImportMarksRequest> tag) {
  return make_descriptor(
      tag, {.name = "ImportMarks", .example = R"({"marks": [{"name": "apollo/user/zhang", "value": "done"}]})"},
      member<&PutImportMarksRequest::marks>("marks").with_schema(R"({"maxItems": 1000})"));
}

}  // namespace cc::contract
