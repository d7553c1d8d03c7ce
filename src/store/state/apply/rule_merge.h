// Merges an update of rules with the updates that were applied after its proposer had read them.
#pragma once

#include "base/result.h"
#include "model/types.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {

// `updated` is `stored` with the values of `op`. Returns it with what others have changed since `op.base()`, so that
// only the differences between `op` and its base take effect. Rejects the command as outdated if both have changed the
// same part of the steps. Does not add `op.add_freezes()`.
Result<Environment> keep_concurrent_rule_updates(ApplyContext& context, const log::PutEnvironment& op,
                                                 const Environment& stored, Environment updated);

}  // namespace cc::state
