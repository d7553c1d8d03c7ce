// Finds who last changed a key or a line, by comparing a config's releases from the latest to the oldest.
//
// Encrypted values stay encrypted, so no result depends on their plaintext. The work is bounded. If the search ends too
// early, contract::ChangeAttribution::unknown_reason says why.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/explain.h"
#include "server/service/context.h"
#include "server/service/reads/flat_config_cache.h"

namespace cc::service {

// Attributes each line of a release to a change. Requires the permission `read`, and `reveal` for a secret config.
Task<Result<contract::BlameResponse>> blame_config(ServiceContext& services, const RequestContext& ctx,
                                                   contract::BlameRequest request);

struct KeyBlame {
  contract::ChangeAttribution last_change{};
  std::optional<std::string> previous_value{};  // the value before that change, unless its release is secret
  // If `last_change` is a rollback, the change that it restored.
  std::optional<contract::ChangeAttribution> restored_change{};
};
// Finds the last change of `key` in a release or candidate. The document must contain the key, and the caller must
// already be authorized to see it.
Task<Result<KeyBlame>> blame_key(ServiceContext& services, const RequestContext& ctx, const FlatConfig& config,
                                 std::size_t document_index, const std::string& key);

}  // namespace cc::service
