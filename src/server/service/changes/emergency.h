// Emergency changes, which need no approvals and ignore freezes. See RequestContext::emergency_reason.
#pragma once

#include "base/result.h"
#include "model/changes/change.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Marks the command as an emergency if it changes published configs. Requires the permission `emergency` for each of
// them.
Result<> mark_emergency(ServiceContext& services, const RequestContext& ctx, log::Command& command);
// The same for a command that names `change` only by its number. Does nothing unless the request is an emergency.
Result<> mark_emergency(ServiceContext& services, const RequestContext& ctx, const Change& change,
                        log::Command& command);

}  // namespace cc::service
