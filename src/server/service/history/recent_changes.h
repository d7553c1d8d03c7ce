// Recent changes: what each revision has changed, as far as the caller may read it.
#pragma once

#include <cstddef>

#include "base/async/task.h"
#include "contract/configs/recent_changes.h"
#include "server/service/context.h"

namespace cc::service {

Task<Result<Page<contract::RecentChange>>> list_recent_changes(ServiceContext& services, const RequestContext& ctx,
                                                               contract::RecentChangesQuery query);

// Sets the difference and the first keys for two decrypted contents of a config. Masks all values if it is secret, and
// both values of a key if one is encrypted. Blocks. requires: the caller may see both contents
void summarize_key_changes(const RequestContext& ctx, const Release& before, const Release& after, bool is_secret,
                           std::size_t max_keys, contract::ConfigDiffSummary& out);
// A summary without keys. Version 0: the config does not exist.
contract::ConfigDiffSummary make_config_summary(std::string address, ReleaseNumber before, ReleaseNumber after,
                                                bool is_hidden);

}  // namespace cc::service
