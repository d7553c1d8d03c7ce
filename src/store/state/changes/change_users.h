// Keeps active changes consistent with the users and access keys that they name.
#pragma once

#include <string>
#include <vector>

#include "model/changes/change.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {

// Adds the actor to Change::authors, and for an access key also the user who created it.
void add_author(Database& db, Change& change, const std::string& actor);

// Returns the active changes that name the user or access key as author, reviewer, approver or publisher.
std::vector<Change> find_changes_naming(Database& db, const std::string& actor);

// Renames a deleted user in drafts, active changes, access keys and subscriptions, so that a later user with the same
// name does not inherit them. Removes the user's approvals from open changes.
void detach_deleted_user(ApplyContext& context, const std::string& user);

// A deleted user of single sign-on gets a new user at the next login, and must still not approve their own changes.
// The first function notes the account in the open changes that the user wrote; call it before detach_deleted_user().
// The second makes the new user of this account one of their authors.
void record_deleted_sso_author(Database& db, const std::string& user, const std::string& account);
void relink_sso_author(Database& db, const std::string& user, const std::string& account);

}  // namespace cc::state
