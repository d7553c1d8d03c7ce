// Approvals of change requests, and which of them count according to the current grants.
#pragma once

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

// The approvals by users who may publish all configs, may see all contents, and have not changed any of them.
std::vector<std::string> valid_approvals(Database& database, const log::ChangeRequest& request);

// Whether the command may depend on whether two hidden contents of the config are equal: they have the same author, or
// its user may see them. Otherwise, the user could find out a secret by guessing. An access key may see none.
bool may_compare(const ApplyContext& context, const ConfigKey& key, const std::string& author,
                 const std::string& other_author);

// The value for ApplyContext::reviewed.
ReviewedChange review_of(ApplyContext& context, const StoredChangeRequest& request);

}  // namespace cc::state
