#include "contract/schemas/schemas.h"

#include "contract/schemas/errors.h"

namespace cc::contract {
namespace {

Result<> check_samples(const SamplesOfSchema& samples) {
  if (samples.configs.empty()) return fail(errors::SchemaSamplesMissing{});
  return {};
}

}  // namespace

Record describe(Of<SchemaInfo> of) {
  using T = SchemaInfo;
  return record(of, {.name = "SchemaInfo", .example = R"({"pattern": "*/shop/*/application.yaml", "revision": 42,
                   "author": "zhang", "time": "2026-01-02T03:04:05.678Z", "size": 812})"},
                member<&T::pattern>("pattern", "The pattern of config addresses"),
                member<&T::revision>("revision").schema(kFromOne), member<&T::author>("author"),
                member<&T::time>("time"), member<&T::size>("size", "The size in bytes"));
}

Record describe(Of<Page<SchemaInfo>> of) {
  Record table = describe<SchemaInfo>(of);
  table.about.name = "SchemaPage";
  return table;
}

Record describe(Of<SchemaToRead> of) {
  using T = SchemaToRead;
  return record(
      of, {}, flat<&T::pattern>(key_in_path()),
      in_query<&T::effective>("effective",
                              "true: the path is the address of a config, and the response is one schema that "
                              "combines all schemas whose patterns match it; {} if there is none",
                              "true"),
      in_header<&T::if_none_match>("If-None-Match", "The ETag that the client has; 304 if it is still current",
                                   R"("\"42\"")"));
}

Record describe(Of<SchemaToPut> of) {
  using T = SchemaToPut;
  return record(of, {}, flat<&T::pattern>(key_in_path()), content<&T::content>(), forecast_in_query<&T::dry_run>(),
                flat<&T::precondition>());
}

Record describe(Of<SchemaViolation> of) {
  using T = SchemaViolation;
  return record(of, {}, member<&T::line>("line").schema(kFromOne),
                member<&T::column>("column", "The column, in characters").schema(kFromOne),
                member<&T::message>("message"));
}

Record describe(Of<Unsatisfied> of) {
  using T = Unsatisfied;
  return record(of, {}, member<&T::key>("key"), member<&T::version>("version").schema(kFromOne),
                member<&T::problems>("problems", "The first 10 problems"));
}

Record describe(Of<SavedSchema> of) {
  using T = SavedSchema;
  return record(
      of, {.name = "SavedSchema", .example = R"({"pattern": "*/shop/*/application.yaml", "revision": 42,
         "checked": 12, "unsatisfied": 1, "configs": [{"key": "prod/shop/default/application.yaml", "version": 7,
           "problems": [{"line": 12, "column": 9, "message": "server.port must be an integer, not \"eighty\""}]}]})"},
      member<&T::pattern>("pattern"),
      member<&T::revision>("revision",
                           "The revision of the schema; with dry_run=true that of the current schema, 0: none"),
      member<&T::checked>("checked",
                          "The number of published configs that match the pattern. Secret configs are counted only "
                          "with permission to see them."),
      member<&T::unsatisfied>("unsatisfied", "The number of them that violate the schema. They stay published."),
      member<&T::configs>("configs", "The first 100 of them"),
      member<&T::warnings>(
          "warnings",
          "The first 20 places of the schema where keywords have no effect; absent if there are no warnings")
          .if_set(),
      hidden<&T::created>(), hidden<&T::repeated>());
}

Record describe(Of<SchemaToDelete> of) {
  return record(of, {}, flat<&SchemaToDelete::pattern>(key_in_path()), if_match_header<&SchemaToDelete::if_match>());
}

Record describe(Of<RemovedSchema> of) {
  return record(of, {.name = "RemovedSchema", .example = R"({"pattern": "*/shop/*/application.yaml", "revision": 43})"},
                member<&RemovedSchema::pattern>("pattern"), member<&RemovedSchema::revision>("revision"));
}

Record describe(Of<SamplesOfSchema> of) {
  return checked_by<SamplesOfSchema, check_samples>(record(
      of, {.name = "SamplesOfSchema", .example = R"({"configs": ["*/order-service/default/application.yaml"]})"},
      member<&SamplesOfSchema::configs>(
          "configs", "Published configs, or patterns of addresses, for example the same config in several environments")
          .schema(R"({"minItems": 1})")));
}

}  // namespace cc::contract
