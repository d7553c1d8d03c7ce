// Mappings and clusters point instances at other configs all at once, so they cannot take required steps.
#pragma once

#include "base/result.h"
#include "model/types.h"
#include "store/proto/command.pb.h"

namespace cc::state {

class ApplyContext;

// Fails with permission_denied if a change to one of the configs in `redirection` would have to take steps.
Result<> check_known_redirection(const ApplyContext& context, const log::Redirection& redirection);

// Fails with permission_denied if `redirection` is incomplete, and a change in the application would have to take
// steps. Call it for each application whose clients the command can affect. The address has no name.
Result<> check_unknown_redirection(const ApplyContext& context, const log::Redirection& redirection,
                                   const ConfigAddress& application);

}  // namespace cc::state
