// Mappings of the names that clients of other products send: model/name_mappings.h.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/mappings.h"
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

// The instances that would no longer get a config with the mapping `after`; an empty target deletes it.
// requires: the caller may make this change
Task<Result<contract::MappingPreview>> preview_mapping(Context& context, const Call& call, Mapping after);

// Whether a Spring client of these applications gets an answer if its label leads to this cluster.
Task<bool> answers_for_cluster(Context& context, const Call& call, const std::string& environment,
                               const std::vector<std::string>& applications, const std::string& cluster);

}  // namespace cc::service
