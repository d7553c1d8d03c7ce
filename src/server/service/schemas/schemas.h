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

struct NewSchema {
  ConfigKey pattern;
  std::string content;
  std::optional<Expected> expected;
};

using contract::SavedSchema;
using contract::SchemaInfo;

// Returns invalid_argument if the content is not a valid schema. Requires `manage_applications` for everything that the
// pattern covers. With Call::dry_run it checks the published configs without saving the schema.
Task<Result<SavedSchema>> put_schema(Context& context, const Call& call, NewSchema schema);
Task<Result<CommitResult>> delete_schema(Context& context, const Call& call, const ConfigKey& pattern,
                                         std::optional<Expected> expected);

// Lists the schemas of scopes in which the caller may read configs.
Result<Page<SchemaInfo>> list_schemas(Context& context, const Call& call, const PageRequest& page);
Result<state::Schema> read_schema(Context& context, const Call& call, const ConfigKey& pattern);

// One schema that combines all schemas of a config; {} if there are none.
struct EffectiveSchema {
  std::string content;
  std::string tag;  // changes when the schema changes
};
Result<EffectiveSchema> read_effective_schema(Context& context, const Call& call, const ConfigKey& key);

// Generates a schema that all published configs with matching keys satisfy. Returns not_found if a pattern matches no
// config that the caller may read.
Task<Result<std::string>> generate_schema(Context& context, const Call& call, std::vector<std::string> patterns);

}  // namespace cc::service
