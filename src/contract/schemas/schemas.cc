#include "contract/schemas/schemas.h"

#include "contract/schemas/errors.h"

namespace cc::contract {
namespace {

Result<> validate_schema_samples(const InferSchemaRequest& samples) {
  if (samples.configs.empty()) return fail(errors::SchemaSamplesMissing{});
  return {};
}

}  // namespace

RecordDescriptor describe(TypeTag<SchemaInfo> tag) {
  using T = SchemaInfo;
  return make_descriptor(
      tag, {.name = "SchemaInfo", .example = R"({"pattern": "*/shop/*/application.yaml", "revision": 42,
                   "author": "zhang", "time": "2026-01-02T03:04:05.678Z", "size": 812})"},
      member<&T::pattern>("pattern", "The pattern of config addresses"),
      member<&T::revision>("revision").with_schema(kPositiveIntegerSchema), member<&T::author>("author"),
      member<&T::time>("time"), member<&T::size>("size", "The size in bytes"),
      member<&T::content>("content", "Only with content=true: the schema as it was saved"));
}

RecordDescriptor describe(TypeTag<ListSchemasRequest> tag) {
  using T = ListSchemasRequest;
  return make_descriptor(tag, {},
                         query_param<&T::with_content>(
                             "content", "Also return the schemas. A page can then be shorter than its limit", "false"),
                         flattened_member<&T::page>());
}

RecordDescriptor describe(TypeTag<Page<SchemaInfo>> tag) {
  RecordDescriptor descriptor = describe<SchemaInfo>(tag);
  descriptor.metadata.name = "SchemaPage";
  return descriptor;
}

RecordDescriptor describe(TypeTag<ReadSchemaRequest> tag) {
  using T = ReadSchemaRequest;
  return make_descriptor(
      tag, {}, flattened_member<&T::pattern>(address_path_descriptor()),
      query_param<&T::effective>("effective",
                                 "true: the path is the address of a config, and the response is one schema that "
                                 "combines all schemas whose patterns match it; {} if there is none",
                                 "true"),
      header_param<&T::if_none_match>("If-None-Match", "The ETag that the client has; 304 if it is still current",
                                      R"("\"42\"")"));
}

RecordDescriptor describe(TypeTag<PutSchemaRequest> tag) {
  using T = PutSchemaRequest;
  return make_descriptor(tag, {}, flattened_member<&T::pattern>(address_path_descriptor()),
                         raw_body_field<&T::content>(), dry_run_query_param<&T::dry_run>(),
                         flattened_member<&T::precondition>());
}

RecordDescriptor describe(TypeTag<SchemaViolation> tag) {
  using T = SchemaViolation;
  return make_descriptor(tag, {}, member<&T::line>("line").with_schema(kPositiveIntegerSchema),
                         member<&T::column>("column", "The column, in characters").with_schema(kPositiveIntegerSchema),
                         member<&T::message>("message"));
}

RecordDescriptor describe(TypeTag<ViolatingConfig> tag) {
  using T = ViolatingConfig;
  return make_descriptor(tag, {}, member<&T::address>("address"),
                         member<&T::release_number>("release").with_schema(kPositiveIntegerSchema),
                         member<&T::problems>("problems", "The first 10 problems"));
}

RecordDescriptor describe(TypeTag<PutSchemaResponse> tag) {
  using T = PutSchemaResponse;
  return make_descriptor(
      tag, {.name = "SavedSchema", .example = R"({"pattern": "*/shop/*/application.yaml", "revision": 42,
         "checked": 12, "unsatisfied": 1, "configs": [{"address": "prod/shop/default/application.yaml", "release": 7,
           "problems": [{"line": 12, "column": 9, "message": "server.port must be an integer, not \"eighty\""}]}]})"},
      member<&T::pattern>("pattern"),
      member<&T::revision>("revision",
                           "The revision of the schema; with dry_run=true that of the current schema, 0: none"),
      member<&T::checked_count>(
          "checked",
          "The number of published configs that match the pattern. Secret configs are counted only "
          "with permission to see them."),
      member<&T::violating_count>("unsatisfied", "The number of them that violate the schema. They stay published."),
      member<&T::configs>("configs", "The first 100 of them"),
      member<&T::warnings>(
          "warnings",
          "The first 20 places of the schema where keywords have no effect; absent if there are no warnings")
          .omit_empty(),
      ignored_member<&T::created>(), ignored_member<&T::replayed>());
}

RecordDescriptor describe(TypeTag<DeleteSchemaRequest> tag) {
  return make_descriptor(tag, {}, flattened_member<&DeleteSchemaRequest::pattern>(address_path_descriptor()),
                         if_match_header<&DeleteSchemaRequest::if_match>());
}

RecordDescriptor describe(TypeTag<DeleteSchemaResponse> tag) {
  return make_descriptor(
      tag, {.name = "RemovedSchema", .example = R"({"pattern": "*/shop/*/application.yaml", "revision": 43})"},
      member<&DeleteSchemaResponse::pattern>("pattern"), member<&DeleteSchemaResponse::revision>("revision"));
}

RecordDescriptor describe(TypeTag<InferSchemaRequest> tag) {
  return with_validator<InferSchemaRequest, validate_schema_samples>(make_descriptor(
      tag, {.name = "SchemaSamples", .example = R"({"configs": ["*/order-service/default/application.yaml"]})"},
      member<&InferSchemaRequest::configs>(
          "configs", "Published configs, or patterns of addresses, for example the same config in several environments")
          .with_schema(R"({"minItems": 1})")));
}

}  // namespace cc::contract
