// Mappings of the names that clients of other products send: model/name_mappings.h.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/name_mappings.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"

namespace cc::service {

// Omits the mappings to environments and applications in which the caller may read nothing.
Result<std::vector<Mapping>> list_mappings(Context& context, const Call& call);

// Both need an administrator of all environments. If clients would get other configs of an environment that needs
// approvals or is frozen, they also need Call::emergency.
Task<Result<CommitResult>> put_mapping(Context& context, const Call& call, Mapping mapping);
Task<Result<CommitResult>> delete_mapping(Context& context, const Call& call, MappingKind kind, std::string name);

}  // namespace cc::service
