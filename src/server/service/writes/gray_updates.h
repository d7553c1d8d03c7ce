// A gray release is its edits on top of what is published now. The state can neither decrypt nor parse, so a command
// that publishes brings along the merged contents of the gray releases that edit the same configs.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Returns true if the command has contents to publish, and no log::Command::gray_updates yet.
bool lacks_gray_updates(const ServiceContext& services, const log::Command& command);
// Returns true if a change in progress edits one of the command's configs. Otherwise an empty message will do.
bool meets_changes_in_progress(const ServiceContext& services, const log::Command& command);

// Sets log::Command::gray_updates for the contents in the command. If the caller may not see a secret, its merge counts
// as a conflict, because the result would confirm a guess.
Task<Result<>> add_gray_updates(ServiceContext& services, const RequestContext& ctx, log::Command& command);
// Likewise for a command that publishes `change`, which is in progress. Does nothing until the cluster is upgraded.
Task<Result<>> add_gray_updates(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                log::Command& command);

}  // namespace cc::service
