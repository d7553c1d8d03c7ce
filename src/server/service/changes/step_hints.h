// What the state cannot know when it decides whether a change must take the required steps.
#pragma once

#include "base/async/task.h"
#include "server/service/context.h"

namespace cc::service {

// For the configs of the command whose policy requires steps, marks those that keep their text and those that have no
// instances. If a node does not respond, all configs count as having instances. For a mapping or a cluster, see
// add_redirection().
Task<> add_step_hints(ServiceContext& services, const RequestContext& ctx, log::Command& command);

}  // namespace cc::service
