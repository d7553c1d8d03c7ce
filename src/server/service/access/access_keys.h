// Manages access keys, the credentials of programs that read configs and of CI pipelines, which have a role. Changes
// require the permission `manage_keys` for every application of the key, or for its whole team.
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

// Lists the keys that the caller may manage or inspect, sorted by ID.
Result<Page<AccessKey>> list_access_keys(ServiceContext& services, const RequestContext& ctx, const PageRequest& page);

// Adds each key's last use, queried from all nodes, and whether it should be replaced. Checks no permissions.
Task<Result<std::vector<contract::AccessKeyResponse>>> describe_access_keys(ServiceContext& services,
                                                                            const RequestContext& ctx,
                                                                            std::vector<AccessKey> keys);

// Fails with permission_denied unless the caller also has the permissions of the key's role. A dry run returns an empty
// result.
Task<Result<contract::CreateAccessKeyResponse>> create_access_key(ServiceContext& services, const RequestContext& ctx,
                                                                  contract::CreateAccessKeyRequest request);

// A dry run returns the details of describe_access_keys(). A real revocation omits them, so as not to wait for other
// nodes to report.
Task<Result<PutResult<contract::AccessKeyResponse>>> revoke_access_key(ServiceContext& services,
                                                                       const RequestContext& ctx, std::string id);

}  // namespace cc::service
