// Finds who last changed a key or a line, by comparing the releases of a config from the newest to the oldest.
//
// Contents are compared as they were published: encrypted values stay encrypted, so no answer depends on them. The work
// is limited. Where the history ends too early, the answer says so (contract::LastChange::unknown).
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/explain.h"
#include "server/service/configs/flat_config_cache.h"
#include "server/service/context.h"

namespace cc::service {

// Requires the permission to read; for a secret config also `reveal`.
Task<Result<contract::Blame>> blame_config(Context& context, const Call& call, contract::ConfigToBlame wanted);

struct KeyHistory {
  contract::LastChange changed{};
  std::optional<std::string> previous{};         // the value before that change, unless its release is secret
  std::optional<contract::LastChange> origin{};  // if `changed` is a rollback: the change that it has restored
};
// `config`: a published release or a gray release. requires: the caller may see it, and the document has the key
Task<Result<KeyHistory>> blame_key(Context& context, const Call& call, const FlatConfig& config, std::size_t document,
                                   const std::string& key);

}  // namespace cc::service
