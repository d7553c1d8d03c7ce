// Approvals of change requests, and which of them count according to the current grants.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// The permissions of a user for the configs of a change request.
struct Reviewer {
  bool may_publish = false;  // for all configs
  std::string hidden{};      // the key of a content that the user may not see; "": none
};
Reviewer find_reviewer(Database& database, const std::string& user, const log::ChangeRequest& request);

// Whether the user may publish all configs, may see all contents, and has not changed any of them.
bool can_approve(Database& database, const std::string& user, const log::ChangeRequest& request);
// The first users, by name, who can.
std::vector<std::string> find_possible_approvers(Database& database, const log::ChangeRequest& request,
                                                 std::size_t limit);
// Whether it is the user's turn. A request that was sent back waits for its authors. An open one waits for its named
// reviewers until they have approved. Without such reviewers, it waits for all who can approve, until it has the
// approvals that its environment needs, and at least one. requires: `request` comes from put_review()
bool waits_for_user(Database& database, const ChangeRequest& request, const log::ChangeRequest& body,
                    const std::string& user);

// The approvals by users who can approve.
std::vector<std::string> valid_approvals(Database& database, const log::ChangeRequest& request);

// Whether the command may depend on whether two hidden contents of the config are equal: they have the same author, or
// its request has opened them, which leaves a record. Otherwise, the user could find out a secret by guessing. An
// access key opens none. An empty author is unknown.
bool may_compare(const ApplyContext& context, const ConfigKey& key, const std::string& author,
                 const std::string& other_author);
// Who has written the content that the command publishes. Empty if its user need not know the content: for a
// rollback, and for other protocols, since Apollo's Open API can release the published content again.
std::string author_of_content(const ApplyContext& context, const Release& release);

// The value for ApplyContext::reviewed.
ReviewedChange review_of(ApplyContext& context, const StoredChangeRequest& request);

}  // namespace cc::state
