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
Result<std::vector<Mapping>> list_mappings(ServiceContext& services, const RequestContext& ctx);

// Both need an administrator of all environments. If clients would get other configs of an environment that needs
// approvals or is frozen, they also need RequestContext::emergency.
Task<Result<CommitResult>> put_mapping(ServiceContext& services, const RequestContext& ctx, Mapping mapping);
Task<Result<CommitResult>> delete_mapping(ServiceContext& services, const RequestContext& ctx, MappingKind kind,
                                          std::string name);

// The instances that would no longer get a config with the mapping `mapping`; an empty target deletes it.
// requires: the caller may make this change
Task<Result<contract::MappingPreview>> preview_mapping(ServiceContext& services, const RequestContext& ctx,
                                                       Mapping mapping);

// Whether a Spring client of these applications gets an answer if its label leads to this cluster.
Task<bool> is_cluster_served(ServiceContext& services, const RequestContext& ctx, const std::string& environment,
                             const std::vector<std::string>& applications, const std::string& cluster);

}  // namespace cc::service
