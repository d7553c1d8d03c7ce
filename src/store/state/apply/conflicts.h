// Optimistic concurrency checks, which reject changes based on stale data. The errors report the author, time and
// comment of the newer change.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "model/types.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/latest_release_cache.h"

namespace cc::state {

// Checks that the config is still in the state that the client has seen.
Result<> check_config_precondition(ApplyContext& context, const log::Precondition& precondition,
                                   const std::string& address, const std::optional<LatestRelease>& latest_release);

// Rejects the command as outdated if the config has changed since the proposer has merged an edit with it.
Result<> check_merged_revision(ApplyContext& context, Revision merged_revision, const std::string& address,
                               const std::optional<LatestRelease>& latest_release);

// Checks that configs have not changed since the client has read them.
Result<> check_read_condition(ApplyContext& context, const log::PublishConfigs::ReadCondition& condition);

// Checks that the draft is still in the state that the client has seen. If `precondition` is null and
// `require_own_draft` is set, checks instead that the draft does not belong to another user.
Result<> check_draft_precondition(ApplyContext& context, const log::Precondition* precondition, bool require_own_draft,
                                  const std::string& address, const std::optional<Draft>& draft);

// Checks that the config has not changed since the draft was created.
Result<> check_draft_base_unchanged(ApplyContext& context, const Draft& draft,
                                    const std::optional<LatestRelease>& latest_release);

// Rejects the command as outdated if a release newer than `checked_revision` has encrypted values. Otherwise a user
// who may reveal those values could publish them as plaintext, because the proposer had not seen that release yet.
Result<> check_no_newer_encrypted_values(ApplyContext& context, const std::string& address,
                                         const std::optional<LatestRelease>& latest_release, Revision checked_revision);

}  // namespace cc::state
