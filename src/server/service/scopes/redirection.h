// Finds the instances that a mapping or a cluster would point at other contents.
#pragma once

#include "base/async/task.h"
#include "server/service/context.h"

namespace cc::service {

// Fills in the log::Redirection of a command that changes a mapping, or creates or deletes a cluster. Does nothing for
// other commands, or before all nodes understand it. Checks no permissions.
Task<> add_redirection(ServiceContext& services, const RequestContext& ctx, log::Command& command);

}  // namespace cc::service
