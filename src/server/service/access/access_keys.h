// Access keys: for programs that read and watch configs, and for CI pipelines, which have a role. Changes require
// the permission `manage_keys` for every application of the key.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/identity/access_keys.h"
#include "model/roles.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Sorted by id. Lists only keys that the caller may manage or inspect.
Result<Page<AccessKey>> list_access_keys(ServiceContext& services, const RequestContext& ctx, const PageRequest& page);

// Adds their last use, for which it asks all nodes, and whether they should be replaced. Checks no permissions.
Task<Result<std::vector<contract::AccessKeyResponse>>> describe_access_keys(ServiceContext& services,
                                                                            const RequestContext& ctx,
                                                                            std::vector<AccessKey> keys);

// permission_denied also if the caller lacks a permission of the role. With RequestContext::dry_run the result is
// empty.
Task<Result<contract::CreateAccessKeyResponse>> create_access_key(ServiceContext& services, const RequestContext& ctx,
                                                                  contract::CreateAccessKeyRequest request);

// With RequestContext::dry_run the result is as by describe_access_keys(). Otherwise it waits for no other node.
Task<Result<PutResult<contract::AccessKeyResponse>>> revoke_access_key(ServiceContext& services,
                                                                       const RequestContext& ctx, std::string id);

}  // namespace cc::service
