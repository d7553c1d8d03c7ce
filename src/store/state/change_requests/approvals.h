// Approvals of change requests. Each config needs its own, and one approval counts for all configs that its user could
// approve then and still can. A user can approve a config who may publish it, may see its content, and is not an author
// of the request.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/queries/queries.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// What the permissions of a user allow for the items of a change request.
struct ReviewerPermissions {
  std::vector<bool> can_approve_item{};  // by item
  std::string hidden_address{};          // a config that the user may publish but not see, or ""

  bool can_approve_any() const { return std::ranges::find(can_approve_item, true) != can_approve_item.end(); }
};
ReviewerPermissions get_reviewer_permissions(Database& database, const std::string& user,
                                             const log::ChangeRequest& request);

// Whether the user can approve a config of the request.
bool can_approve(Database& database, const std::string& user, const log::ChangeRequest& request);
// Who can approve the configs that are visible.
EligibleApprovers collect_eligible_approvers(Database& database, const StoredChangeRequest& request,
                                             const VisibilityFilter& visibility_filter, std::size_t limit);
// Whether it is the user's turn. A request that was sent back waits for its authors. A config of an open one waits for
// the named reviewers who can approve it, until they have. Without such reviewers, it waits for all who can, until it
// has the approvals that it needs, and at least one. requires: `request` comes from fill_review(), with all its configs
bool is_waiting_for_user(Database& database, const ChangeRequest& request, const log::ChangeRequest& body,
                         const std::string& user);

// Adds the user's approval for the items that `reviewer` approves. Returns false if it had all of them.
bool add_approval(log::ChangeRequest& request, const std::string& user, const ReviewerPermissions& reviewer);
void remove_approvals(log::ChangeRequest& request);
// By item: the users who have approved it.
std::vector<std::vector<std::string>> recorded_approvals(const log::ChangeRequest& request);
// Those of them who still can.
std::vector<std::vector<std::string>> valid_approvals(Database& database, const log::ChangeRequest& request);

// Whether the command may depend on whether two hidden contents of the config are equal: they have the same author, or
// its request has opened them, which leaves a record. Otherwise, the user could find out a secret by guessing. An
// access key opens none. An empty author is unknown.
bool can_compare_secrets(const ApplyContext& context, const ConfigAddress& address, const std::string& author,
                         const std::string& other_author);
// Who has written the content that the command publishes. Empty if its user need not know the content: for a
// rollback, and for other protocols, since Apollo's Open API can release the published content again.
std::string content_author(const ApplyContext& context, const Release& release);

// Builds the value for ApplyContext::review.
ChangeRequestReview build_review(ApplyContext& context, const StoredChangeRequest& request);

}  // namespace cc::state
