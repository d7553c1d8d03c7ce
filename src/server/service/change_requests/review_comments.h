// Comments of change requests: who may read them, and where their lines are after an update.
//
// A comment on a secret config may quote it. So it is encrypted, and only users with the permission `reveal` read it.
// Until the request is closed, so do its writer, and the author of the content on which its thread began.
#pragma once

#include <optional>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/change_requests/change_requests.h"
#include "model/change_request.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Whether the content was written for a secret config, or the config is or becomes secret.
bool is_secret_proposal(const ServiceContext& services, const ProposedConfig& config);
// The rule is the same as for drafts: the author can always see the content.
bool is_hidden_from_caller(const ServiceContext& services, const RequestContext& ctx, const ProposedConfig& config);

// Checks config, line and thread of the review, and adds them with its text. `seen_revision`: the revision of the
// contents that the user has seen. requires: `request` has the content of the commented line
Result<> add_review_comment(const ServiceContext& services, const RequestContext& ctx, const ChangeRequest& request,
                            const contract::ReviewRequest& review, std::optional<Revision> seen_revision,
                            log::ReviewChangeRequest& out);

// Adds the lines that the comments of `request` have in the new contents of the command. Not for contents that are
// hidden from the caller: a comment that keeps its line would confirm a guess.
Task<Result<>> relocate_comments(ServiceContext& services, const RequestContext& ctx, const ChangeRequest& request,
                                 log::PutChangeRequest& out);

// Removes from the events what the caller may not see. Opens the other comments on secrets.
void mask_comments(const ServiceContext& services, const RequestContext& ctx, ChangeRequest& request);
// Decrypts the others. Blocks.
void decrypt_comments(const encryption::Keyring* keyring, const RequestContext& ctx, std::vector<ReviewEvent>& events);

}  // namespace cc::service
