// The keys of a secret config, for checks that compare it with other configs and quote nothing of it.
#pragma once

#include <string_view>

#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc::service {

struct RequestContext;

// Like flatten_config(). For a caller without Permission::reveal, each value is the config's address, so that no
// comparison confirms a guessed password. Only the keys that choose what is merged keep theirs. Blocks.
Result<FlatDocuments> outline_secret(const RequestContext& ctx, const ConfigAddress& address, ConfigFormat format,
                                     std::string_view content);
Result<FlatDocuments> outline_secret(const RequestContext& ctx, const Release& release);

}  // namespace cc::service
