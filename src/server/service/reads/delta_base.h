// Finds the release that a client already has, the base, so that only a delta needs to be sent (decision 0043).
//
// A delta confirms that the client identified the base correctly, and its size shows how similar the contents are. So
// deltas never involve secrets, and the base is content of the same config that all its readers may read.
#pragma once

#include <cstddef>
#include <functional>

#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

// Smaller content is sent in full, since it needs only a few packets.
inline constexpr std::size_t kMinDeltaContentBytes = 4u << 10;
constexpr bool is_delta_worthwhile(std::size_t delta_bytes, std::size_t full_bytes) {
  return delta_bytes <= full_bytes / 2;
}

// Returns true if `release`, in the form that the caller receives, may be sent as a delta.
bool can_send_as_delta(const ServiceContext& services, const Release& release);

// Identifies a client's base. The caller must be allowed to read the config, and can_send_as_delta() must hold.
struct DeltaBaseQuery {
  ConfigAddress address;
  ReleaseNumber release_number = 0;
  std::function<bool(const Release&)> matches_client_content;
};

// Tries the published release, the instance's release, and the one that it had before the overlay was last replaced.
// Returns null if none matches.
ReleasePtr find_delta_base_in_view(const ServiceContext& services, const InstanceIdentity& instance,
                                   const DeltaBaseQuery& query);
// Tries query.release_number in this node's history. Returns null if it does not match or cannot be read within a
// second. Blocks, so call it on a worker.
ReleasePtr find_delta_base_in_history(const SharedDependencies& dependencies, const DeltaBaseQuery& query);

}  // namespace cc::service
