// Comments of change requests: their replies, and their lines when the contents change.
#pragma once

#include <set>
#include <string>

#include "base/result.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/change_requests/change_request_rows.h"

namespace cc::state {

// The event of a review or a comment. A reply is about the same config as its thread, and as secret.
Result<log::ChangeRequest::Event> plan_review_event(ApplyContext& context, const StoredChangeRequest& request,
                                                    const log::ReviewChangeRequest& op);

// Applies the verdict "resolve" or "unresolve". It adds no event.
Result<> resolve_thread(ApplyContext& context, StoredChangeRequest& request, const log::ReviewChangeRequest& op);

// Gives the comments on these configs the lines that the command names; the others become outdated. requires:
// `request` still has the revision of the replaced contents
void move_comments(Database& database, const StoredChangeRequest& request, const std::set<std::string>& replaced,
                   const log::PutChangeRequest& op);

}  // namespace cc::state
