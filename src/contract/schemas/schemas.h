// JSON Schemas that published configs must satisfy.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/configs/publish_response.h"

namespace cc::contract {

struct SchemaInfo {
  std::string pattern, author;
  Revision revision = 0;
  Timestamp time{};
  std::uint64_t size = 0;
  std::optional<std::string> content{};
};
RecordDescriptor describe(TypeTag<SchemaInfo>);
RecordDescriptor describe(TypeTag<Page<SchemaInfo>>);

struct ListSchemasRequest {
  bool with_content = false;
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<ListSchemasRequest>);

struct ReadSchemaRequest {
  ConfigAddress pattern;
  bool effective = false;
  std::string if_none_match{};
};
RecordDescriptor describe(TypeTag<ReadSchemaRequest>);

struct PutSchemaRequest {
  ConfigAddress pattern;
  std::string content;
  bool dry_run = false;
  Precondition precondition{};
};
RecordDescriptor describe(TypeTag<PutSchemaRequest>);

struct SchemaViolation {
  std::uint64_t line = 0, column = 0;
  std::string message;
};
RecordDescriptor describe(TypeTag<SchemaViolation>);

// A published config that violates a schema. It stays published.
struct ViolatingConfig {
  std::string address;
  ReleaseNumber release_number = 0;
  std::vector<SchemaViolation> problems;
};
RecordDescriptor describe(TypeTag<ViolatingConfig>);

struct PutSchemaResponse {
  std::string pattern;
  Revision revision = 0;
  bool created = false, replayed = false;
  std::uint64_t checked_count = 0, violating_count = 0;
  std::vector<ViolatingConfig> configs;
  std::vector<LintWarning> warnings{};
};
RecordDescriptor describe(TypeTag<PutSchemaResponse>);

struct DeleteSchemaRequest {
  ConfigAddress pattern;
  std::string if_match{};
};
RecordDescriptor describe(TypeTag<DeleteSchemaRequest>);

struct DeleteSchemaResponse {
  ConfigAddress pattern;
  Revision revision = 0;
};
RecordDescriptor describe(TypeTag<DeleteSchemaResponse>);

struct InferSchemaRequest {
  std::vector<std::string> configs;
};
RecordDescriptor describe(TypeTag<InferSchemaRequest>);

inline constexpr std::string_view kSchemaRoute = "/v1/schemas/{env}/{app}/{cluster}/{name...}";
inline constexpr std::string_view kSchemaOpenApiContent = R"({"application/schema+json": {"schema": {}, "example": {
  "type": "object", "properties": {
    "server": {"type": "object", "properties": {"port": {"type": "integer"}}, "required": ["port"]}},
  "required": ["server"]}}})";

inline constexpr Operation<ListSchemasRequest, Page<SchemaInfo>> kListSchemas{
    {.path = "/v1/schemas",
     .id = "listSchemas",
     .tag = "Configs",
     .summary = "List the JSON Schemas for configs, by pattern",
     .auth = AuthPolicy::allow_anonymous_read,
     .responses = {{{200, "The schemas of scopes in which the caller may read configs"}}}}};

inline constexpr Operation<ReadSchemaRequest, RawResponse> kReadSchema{
    {.path = kSchemaRoute,
     .id = "readSchema",
     .tag = "Configs",
     .summary = "Read the schema of a pattern, or the combined schema of a config",
     .description = "A pattern is the address of a config in which * matches any characters except '/': "
                    "*/shop/*/application.yaml.",
     .auth = AuthPolicy::allow_anonymous_read,
     .responses = {{{200, "The schema as it was saved", "ETag", {}, kSchemaOpenApiContent},
                    {304, "The client has the current schema", "ETag"}}}}};

inline constexpr Operation<PutSchemaRequest, PutSchemaResponse> kPutSchema{
    {.method = Method::put,
     .path = kSchemaRoute,
     .id = "putSchema",
     .tag = "Configs",
     .summary = "Save a JSON Schema for all configs whose addresses match a pattern",
     .description = "A config must satisfy all schemas whose patterns match its address, however it is published. "
                    "Published configs are not changed; the response lists those that violate the schema. Requires "
                    "`manage_applications` for everything that the pattern covers.",
     .features = kAcceptsIdempotencyKey,
     .openapi_request_body =
         R"({"required": true, "description":
       "The schema: draft 4, 6, 7, 2019-09 or 2020-12, at most 256 KiB. Other content types are accepted, too.",
       "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"}, "example":)"
         R"("{\"type\": \"object\", \"properties\": {\"server\": {\"type\": \"object\", \"properties\": )"
         R"({\"port\": {\"type\": \"integer\"}}, \"required\": [\"port\"]}}, \"required\": [\"server\"]}"}}})",
     .responses = {{{200, "The schema was saved or is unchanged, or is valid (dry_run=true)"},
                    {201, "The first schema of the pattern was saved"}}}}};

inline constexpr Operation<DeleteSchemaRequest, DeleteSchemaResponse> kDeleteSchema{
    {.method = Method::delete_,
     .path = kSchemaRoute,
     .id = "deleteSchema",
     .tag = "Configs",
     .summary = "Delete the schema of a pattern",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "Deleted"}}}}};

inline constexpr Operation<InferSchemaRequest, RawResponse> kInferSchema{
    {.method = Method::post,
     .path = "/v1/schemas/propose",
     .id = "proposeSchema",
     .tag = "Configs",
     .summary = "Generate a schema from published configs",
     .description = "The schema contains the types of all keys, and requires the keys that all these configs have. It "
                    "is not saved.",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "The schema", {}, {}, kSchemaOpenApiContent}}},
     .extra_statuses = {404}}};

}  // namespace cc::contract
