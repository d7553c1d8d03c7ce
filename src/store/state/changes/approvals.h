// Approvals. Each edit needs its own, and an approval counts for the edits that its user could approve then and still
// can. That takes permission to publish the config and to see its content, and the user must not be an author.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "model/changes/change.h"
#include "store/state/apply/apply_context.h"
#include "store/state/queries/queries.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

struct ReviewerPermissions {
  std::vector<bool> can_approve_edit{};  // Parallel to Change::edits.
  std::string hidden_address{};          // A config that the user may publish but not see, or empty.

  bool can_approve_any() const { return std::ranges::find(can_approve_edit, true) != can_approve_edit.end(); }
};
ReviewerPermissions get_reviewer_permissions(Database& db, const std::string& user, const Change& change);
// Fails with permission_denied, and the reason, unless the actor can approve an edit of the change.
Result<ReviewerPermissions> check_approver(Database& db, const std::string& actor, const Change& change);

// Returns who can approve the edits that are visible.
EligibleApprovers collect_eligible_approvers(Database& db, const Change& change,
                                             const VisibilityFilter& visibility_filter, std::size_t limit);
// Returns true if it is the user's turn. A change that was sent back waits for its authors. An edit waits for the named
// reviewers who can approve it, until they have. Without such reviewers, it waits for all who can, until it has the
// approvals that it needs, and at least one. A pending change that has its approvals waits for nobody.
// REQUIRES: count_approvals() has been called.
bool is_waiting_for_user(Database& db, const Change& change, const std::string& user);

// Returns true if both edits are equal, as far as the user of the command may know. Secret contents are compared only
// if they have the same author, or the request has revealed them, which is audited. Otherwise the user could confirm a
// guess.
bool is_same_edit(const ApplyContext& context, const Edit& a, const Edit& b);

}  // namespace cc::state
