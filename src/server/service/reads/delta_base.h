// Finds the release that a client has, the base, so that it can be sent only the difference (decision 0043).
//
// A difference confirms that the client has named the base correctly, and its size shows how similar two contents are.
// So no secret takes part in one, and the base is a content of the same config that every reader of it may read.
#pragma once

#include <cstddef>
#include <functional>

#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

// A smaller content is sent whole: it needs only a few packets. In bytes.
inline constexpr std::size_t kMinDeltaContentBytes = 4u << 10;
// Whether a difference is worth sending. Sizes in bytes.
constexpr bool is_delta_worthwhile(std::size_t delta_bytes, std::size_t full_bytes) {
  return delta_bytes <= full_bytes / 2;
}

// Whether this release, in the form that the caller gets, may be sent as a difference.
bool allows_delta(const ServiceContext& services, const Release& release);

// How the client names its base. requires: the caller may read the config, and allows_delta().
struct DeltaBaseQuery {
  ConfigAddress address;
  ReleaseNumber release_number = 0;
  std::function<bool(const Release&)> predicate;
};

// Looks at the published release, at what the instance gets, and at what it got before the last change of a gray
// release. Null if none matches.
ReleasePtr find_delta_base_in_view(const ServiceContext& services, const InstanceIdentity& instance,
                                   const DeltaBaseQuery& query);
// Looks at that version in the history of this node. Null if it does not match, or cannot be read within a second.
// Blocks: only for workers.
ReleasePtr find_delta_base_in_history(const SharedDependencies& dependencies, const DeltaBaseQuery& query);

}  // namespace cc::service
