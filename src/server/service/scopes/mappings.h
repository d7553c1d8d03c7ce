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
Result<std::vector<NameMappingEntry>> list_mappings(ServiceContext& services, const RequestContext& ctx);

// Both require an administrator of all environments. If clients would get different configs in an environment that
// needs approvals or is frozen, or running instances other contents where steps are required, they also require
// RequestContext::emergency_reason.
Task<Result<CommitResult>> put_mapping(ServiceContext& services, const RequestContext& ctx, NameMappingEntry mapping);
Task<Result<CommitResult>> delete_mapping(ServiceContext& services, const RequestContext& ctx, NameMappingKind kind,
                                          std::string name);

// Returns the instances that would lose a config if `mapping` were saved, or deleted if its target is empty. The caller
// must already be authorized for that change.
Task<Result<contract::NameMappingPreview>> preview_mapping(ServiceContext& services, const RequestContext& ctx,
                                                           NameMappingEntry mapping);

// Returns true if the instance of `ctx`, a Spring client of `applications`, would be served when its label maps to
// `cluster`.
Task<bool> is_config_cluster_served(ServiceContext& services, const RequestContext& ctx, const std::string& environment,
                                    const std::vector<std::string>& applications, const std::string& cluster);

}  // namespace cc::service
