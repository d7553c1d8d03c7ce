// Changes the members and the leader of the cluster. Requires the permission `operate`.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"
#include "store/consensus/log.h"

namespace cc::service {

// Makes the change, and waits until it is committed or the new leader is elected. Writes an audit record. Succeeds if
// the cluster is already in the requested state. After unavailable or timeout, the change may still take effect.
Task<Result<>> change_membership(ServiceContext& services, const RequestContext& ctx,
                                 consensus::MembershipChange change);

}  // namespace cc::service
