// Recent changes: what each revision has changed, as far as the caller may read it.
#pragma once

#include <cstddef>

#include "base/async/task.h"
#include "contract/configs/recent_changes.h"
#include "server/service/context.h"

namespace cc::service {

Task<Result<Page<contract::RecentChange>>> list_recent_changes(ServiceContext& services, const RequestContext& ctx,
                                                               contract::RecentChangesQuery query);

// Fills `out` with the kind of diff and the first `max_keys` changed keys of two decrypted releases. Masks all values
// if `is_secret`, and both values of a key if either is encrypted. The caller must be allowed to see both. Blocks.
void summarize_key_changes(const RequestContext& ctx, const Release& before, const Release& after, bool is_secret,
                           std::size_t max_keys, contract::ConfigDiffSummary& out);
// Returns a summary without keys. Release number 0 means that the config does not exist on that side.
contract::ConfigDiffSummary make_config_diff_summary(std::string address, ReleaseNumber before_release,
                                                     ReleaseNumber after_release, bool is_hidden);

}  // namespace cc::service
