// Status of the edge copy in Redis.
#pragma once

#include "base/result.h"
#include "model/projection_status.h"
#include "server/service/context.h"

namespace cc::service {

// Requires a login or an access key. Fails with not_found if this node has no Redis.
Result<ProjectionStatus> read_edge_copy_status(ServiceContext& services, const RequestContext& ctx);

}  // namespace cc::service
