// Refuses changes that are based on an old version. The errors contain author, time and comment of the newer change.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "model/types.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/latest_release_cache.h"

namespace cc::state {

// Checks that the config is still in the state that the client has seen.
Result<> check_config_precondition(ApplyContext& context, const log::Precondition& expected, const std::string& address,
                                   const std::optional<LatestRelease>& current);

// Checks that configs have not changed since the client has read them.
Result<> check_read_condition(ApplyContext& context, const log::PublishConfigs::ReadCondition& condition);

// The same for a draft. `require_own_draft`: without `expected`, the draft must not belong to another user.
Result<> check_draft_precondition(ApplyContext& context, const log::Precondition* expected, bool require_own_draft,
                                  const std::string& address, const std::optional<Draft>& draft);

// Checks that the config has not changed since the draft was created.
Result<> check_draft_base_unchanged(ApplyContext& context, const Draft& draft,
                                    const std::optional<LatestRelease>& current);

// Returns outdated if there is a newer release with encrypted values than `compared_revision`. Otherwise a user who may
// see single secret values could publish them in clear, because the proposing node did not have that release yet.
Result<> check_no_newer_encrypted_values(ApplyContext& context, const std::string& address,
                                         const std::optional<LatestRelease>& current, Revision compared_revision);

}  // namespace cc::state
