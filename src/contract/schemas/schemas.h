// JSON Schemas that published configs must satisfy.
#pragma once

#include <string>
#include <vector>

#include "contract/configs/published.h"

namespace cc::contract {

struct SchemaInfo {
  std::string pattern, author;
  Revision revision = 0;
  Wall time{};
  std::uint64_t size = 0;
};
Record describe(Of<SchemaInfo>);
Record describe(Of<Page<SchemaInfo>>);

struct SchemaToRead {
  ConfigKey pattern;
  bool effective = false;
  std::string if_none_match{};
};
Record describe(Of<SchemaToRead>);

struct SchemaToPut {
  ConfigKey pattern;
  std::string content;
  bool dry_run = false;
  Precondition precondition{};
};
Record describe(Of<SchemaToPut>);

struct SchemaViolation {
  std::uint64_t line = 0, column = 0;
  std::string message;
};
Record describe(Of<SchemaViolation>);

// A published config that violates a schema. It stays published.
struct Unsatisfied {
  std::string key;
  Version version = 0;
  std::vector<SchemaViolation> problems;
};
Record describe(Of<Unsatisfied>);

struct SavedSchema {
  std::string pattern;
  Revision revision = 0;
  bool created = false, repeated = false;
  std::uint64_t checked = 0, unsatisfied = 0;
  std::vector<Unsatisfied> configs;
  std::vector<Warning> warnings{};
};
Record describe(Of<SavedSchema>);

struct SchemaToDelete {
  ConfigKey pattern;
  std::string if_match{};
};
Record describe(Of<SchemaToDelete>);

struct RemovedSchema {
  ConfigKey pattern;
  Revision revision = 0;
};
Record describe(Of<RemovedSchema>);

struct SamplesOfSchema {
  std::vector<std::string> configs;
};
Record describe(Of<SamplesOfSchema>);

inline constexpr std::string_view kSchemaPath = "/v1/schemas/{env}/{app}/{cluster}/{name...}";
inline constexpr std::string_view kSchemaContent = R"({"application/schema+json": {"schema": {}, "example": {
  "type": "object", "properties": {
    "server": {"type": "object", "properties": {"port": {"type": "integer"}}, "required": ["port"]}},
  "required": ["server"]}}})";

inline constexpr Operation<PageRequest, Page<SchemaInfo>> kListSchemas{
    {.path = "/v1/schemas",
     .id = "listSchemas",
     .tag = "Configs",
     .summary = "List the JSON Schemas for configs, by pattern",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200, "The schemas of scopes in which the caller may read configs"}}}}};

inline constexpr Operation<SchemaToRead, Raw> kReadSchema{
    {.path = kSchemaPath,
     .id = "readSchema",
     .tag = "Configs",
     .summary = "Read the schema of a pattern, or the combined schema of a config",
     .description = "A pattern is the address of a config in which * matches any characters except '/': "
                    "*/shop/*/application.yaml.",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200, "The schema as it was saved", "ETag", {}, kSchemaContent},
                    {304, "The client has the current schema", "ETag"}}},
     .further_errors = {404}}};

inline constexpr Operation<SchemaToPut, SavedSchema> kPutSchema{
    {.method = Method::put,
     .path = kSchemaPath,
     .id = "putSchema",
     .tag = "Configs",
     .summary = "Save a JSON Schema for all configs whose addresses match a pattern",
     .description = "A config must satisfy all schemas whose patterns match its address, however it is published. "
                    "Published configs are not changed; the response lists those that violate the schema. Requires "
                    "`manage_applications` for everything that the pattern covers.",
     .accepts = kIdempotencyKey,
     .body = R"({"required": true, "description":
       "The schema: draft 4, 6, 7, 2019-09 or 2020-12, at most 256 KiB. Other content types are accepted, too.",
       "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"}, "example":)"
             R"("{\"type\": \"object\", \"properties\": {\"server\": {\"type\": \"object\", \"properties\": )"
             R"({\"port\": {\"type\": \"integer\"}}, \"required\": [\"port\"]}}, \"required\": [\"server\"]}"}}})",
     .successes = {{{200, "The schema was saved or is unchanged, or is valid (dry_run=true)"},
                    {201, "The first schema of the pattern was saved"}}},
     .further_errors = {404, 412}}};

inline constexpr Operation<SchemaToDelete, RemovedSchema> kDeleteSchema{{.method = Method::delete_,
                                                                         .path = kSchemaPath,
                                                                         .id = "deleteSchema",
                                                                         .tag = "Configs",
                                                                         .summary = "Delete the schema of a pattern",
                                                                         .accepts = kIdempotencyKey,
                                                                         .successes = {{{200, "Deleted"}}},
                                                                         .further_errors = {404, 412}}};

inline constexpr Operation<SamplesOfSchema, Raw> kProposeSchema{
    {.method = Method::post,
     .path = "/v1/schemas/propose",
     .id = "proposeSchema",
     .tag = "Configs",
     .summary = "Generate a schema from published configs",
     .description = "The schema contains the types of all keys, and requires the keys that all these configs have. It "
                    "is not saved.",
     .if_behind = IfBehind::answer,
     .successes = {{{200, "The schema", {}, {}, kSchemaContent}}},
     .further_errors = {404}}};

}  // namespace cc::contract
