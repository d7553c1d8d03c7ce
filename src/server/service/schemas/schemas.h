// Manages the JSON Schemas that published configs must satisfy (see documents/schema/schema.h). Each applies to an
// address pattern, such as */shop/*/application.yaml. A config must satisfy all schemas that match its address.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/schemas/schemas.h"
#include "model/types.h"
#include "server/service/commit_result.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

struct PutSchemaRequest {
  ConfigAddress address_pattern;
  std::string content;
  std::optional<ExpectedRevision> expected_revision;
};

using contract::PutSchemaResponse;
using contract::SchemaInfo;

// Saves a schema and reports the published configs that violate it; a dry run only reports. Fails with invalid_argument
// if the schema is invalid. Requires `manage_applications` for everything that the pattern covers.
Task<Result<PutSchemaResponse>> put_schema(ServiceContext& services, const RequestContext& ctx,
                                           PutSchemaRequest request);
Task<Result<CommitResult>> delete_schema(ServiceContext& services, const RequestContext& ctx,
                                         const ConfigAddress& address_pattern,
                                         std::optional<ExpectedRevision> expected_revision);

// Lists the schemas of scopes that the caller may read or inspect.
Result<Page<SchemaInfo>> list_schemas(ServiceContext& services, const RequestContext& ctx,
                                      const contract::ListSchemasRequest& request);
Result<state::Schema> read_schema(ServiceContext& services, const RequestContext& ctx,
                                  const ConfigAddress& address_pattern);

// One schema that combines all schemas of a config; {} if there are none.
struct EffectiveSchema {
  std::string content;
  std::string etag;  // changes when the schema changes
};
Result<EffectiveSchema> read_effective_schema(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address);

// Infers a schema that all published configs matching `address_patterns` satisfy. Fails with not_found if a pattern
// matches no config that the caller may read.
Task<Result<std::string>> generate_schema(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<std::string> address_patterns);

}  // namespace cc::service
