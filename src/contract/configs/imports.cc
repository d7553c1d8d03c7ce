#include "contract/configs/imports.h"

namespace cc::contract {

Record describe(Of<MigratedConfig> of) {
  using T = MigratedConfig;
  return record(of, {.name = "MigratedConfig", .example = R"({"key": "prod/order-service/default/application.yaml",
                   "source": "nacos:public", "changed_here": false, "deleted": false})"},
                member<&T::key>("key"), member<&T::source>("source", "The source given in the import, or unknown"),
                member<&T::changed_here>("changed_here", "Whether it was published or deleted after its last import"),
                member<&T::deleted>("deleted"));
}

Record describe(Of<ImportMark> of) {
  return record(
      of, {.name = "ImportMark", .example = R"({"name": "apollo/user/zhang", "value": "done"})"},
      member<&ImportMark::name>("name", "Up to 1,024 bytes"),
      member<&ImportMark::value>("value", "Up to 128 bytes, which are not encrypted. Empty: delete the mark"));
}

Record describe(Of<MigratedConfigFilter> of) {
  using T = MigratedConfigFilter;
  return record(of, {}, environment_in_path<&T::environment>(), flat<&T::page>());
}

Record describe(Of<ImportMarkFilter> of) {
  using T = ImportMarkFilter;
  return record(of, {}, in_query<&T::prefix>("prefix", "Only names that begin with it"), flat<&T::page>());
}

Record describe(Of<ImportMarks> of) {
  return record(of,
                {.name = "ImportMarks", .example = R"({"marks": [{"name": "apollo/user/zhang", "value": "done"}]})"},
                member<&ImportMarks::marks>("marks").schema(R"({"maxItems": 1000})"));
}

}  // namespace cc::contract
