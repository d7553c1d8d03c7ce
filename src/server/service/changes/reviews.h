// Keeps the comments of a change on their lines.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Adds the lines that the comments of `change` have in the new contents of the command. It skips contents that are
// hidden from the caller, because a comment that keeps its line would confirm a guess.
Task<Result<>> relocate_comments(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                 log::PutChange& out);

}  // namespace cc::service
