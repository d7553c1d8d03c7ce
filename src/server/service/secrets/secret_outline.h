// The keys of a secret config without its values, for checks that compare it with other configs.
#pragma once

#include <string_view>

#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc::service {

// Like flatten_config(), but each value is `address`, so it differs from those of all other configs. Only the keys that
// choose what is merged keep theirs. Blocks.
Result<FlatDocuments> outline_secret(std::string_view address, ConfigFormat format, std::string_view content);
// The names of keys are secret too, so the caller must have Permission::reveal for the release.
Result<FlatDocuments> outline_secret(const Release& release);

}  // namespace cc::service
