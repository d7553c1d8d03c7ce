// JSON Schemas that published configs must satisfy (documents/schema/schema.h). Each one applies to a pattern of config
// keys, such as */shop/*/application.yaml. A config must satisfy all schemas whose patterns match its key.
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
  ConfigAddress pattern;
  std::string content;
  std::optional<ExpectedRevision> expected_revision;
};

using contract::PutSchemaResponse;
using contract::SchemaInfo;

// Returns invalid_argument if the content is not a valid schema. Requires `manage_applications` for everything that the
// pattern covers. With RequestContext::dry_run it checks the published configs without saving the schema.
Task<Result<PutSchemaResponse>> put_schema(ServiceContext& services, const RequestContext& ctx,
                                           PutSchemaRequest request);
Task<Result<CommitResult>> delete_schema(ServiceContext& services, const RequestContext& ctx,
                                         const ConfigAddress& pattern, std::optional<ExpectedRevision> expected);

// Lists the schemas of scopes in which the caller may read configs.
Result<Page<SchemaInfo>> list_schemas(ServiceContext& services, const RequestContext& ctx, const PageRequest& page);
Result<state::Schema> read_schema(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& pattern);

// One schema that combines all schemas of a config; {} if there are none.
struct EffectiveSchema {
  std::string content;
  std::string etag;  // changes when the schema changes
};
Result<EffectiveSchema> read_effective_schema(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address);

// Generates a schema that all published configs with matching keys satisfy. Returns not_found if a pattern matches no
// config that the caller may read.
Task<Result<std::string>> generate_schema(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<std::string> patterns);

}  // namespace cc::service
