// Finds who last changed a key or a line, by comparing the releases of a config from the latest to the oldest.
//
// Contents are compared as they were published: encrypted values stay encrypted, so no answer depends on them. The work
// is limited. Where the history ends too early, the answer says so (contract::ChangeAttribution::unknown).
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

// Requires the permission to read; for a secret config also `reveal`.
Task<Result<contract::BlameResponse>> blame_config(ServiceContext& services, const RequestContext& ctx,
                                                   contract::BlameRequest request);

struct KeyBlame {
  contract::ChangeAttribution last_change{};
  std::optional<std::string> previous_value{};  // the value before that change, unless its release is secret
  std::optional<contract::ChangeAttribution>
      restored_change{};  // if `last_change` is a rollback: the change that it has restored
};
// `config`: a published release or a gray release. requires: the caller may see it, and the document has the key
Task<Result<KeyBlame>> blame_key(ServiceContext& services, const RequestContext& ctx, const FlatConfig& config,
                                 std::size_t document_index, const std::string& key);

}  // namespace cc::service
