// Reads changes as the caller may see them.
//
// A change that is open or closed requires `read_draft`, or `inspect` to see it without contents. Others require
// `read`, and their unpublished contents `read_draft`. A change that the caller may not see is not_found.
#pragma once

#include <cstddef>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/changes/changes.h"
#include "server/service/context.h"

namespace cc::service {

Task<Result<Page<contract::ChangeResponse>>> list_changes(ServiceContext& services, const RequestContext& ctx,
                                                          contract::ListChangesRequest request);
// With `brief`, it has no contents, events and only the first edits, which suits the response to a mutation.
Task<Result<contract::ChangeResponse>> read_change(ServiceContext& services, const RequestContext& ctx,
                                                   contract::ReadChangeRequest request);

// Whether the content was written for a secret config, or the config is or becomes secret.
bool is_secret_edit(const ServiceContext& services, const Edit& edit);
// The rule is the same as for drafts: the author can always see the content.
bool is_hidden_from_caller(const ServiceContext& services, const RequestContext& ctx, const Edit& edit);
// Whether a comment may quote a secret. `edit` is null if its config is no longer in the change.
bool is_about_secret(const ServiceContext& services, const ChangeEvent& event, const Edit* edit);

// Returns a summary without keys. A release number is 0 if the config does not exist on that side.
contract::ConfigDiffSummary make_config_diff_summary(std::string address, ReleaseNumber before_release,
                                                     ReleaseNumber after_release, bool is_hidden);
// Adds the first `max_keys` changed keys of decrypted releases. Blocks.
void summarize_key_changes(const RequestContext& ctx, const Release& before, const Release& after, bool is_secret,
                           std::size_t max_keys, contract::ConfigDiffSummary& out);

}  // namespace cc::service
