// Rollouts. The state decides which changes become one (store/state/gray/rollout.h).
#pragma once

#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "model/gray.h"
#include "model/rollout.h"
#include "server/service/context.h"

namespace cc::service {

// Adds to a command what the state cannot know, for its configs in environments that require steps: which keep their
// content, and which have no instances. If a node does not respond, all configs count as having instances.
Task<> add_rollout_hints(ServiceContext& services, const RequestContext& ctx, log::Command& command);

// Where changes need steps, refuses a rule by which more than state::kMaxManualShare of the known instances of the
// config, and more than one, would have gray releases.
Task<Result<>> check_gray_coverage(ServiceContext& services, RequestContext ctx, const ConfigAddress& address,
                                   GrayRule rule, std::uint32_t share);

// not_found unless the caller may read one of its configs.
Task<Result<RolloutStatus>> read_rollout(ServiceContext& services, const RequestContext& ctx, std::string name);

}  // namespace cc::service
