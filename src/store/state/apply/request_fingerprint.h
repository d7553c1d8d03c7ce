// The target and the fingerprint of a request.
#pragma once

#include <cstdint>
#include <string>

#include "store/proto/command.pb.h"

namespace cc::state {

// The name of the object that the command changes, for its audit record. Part of fingerprint_of(): it must not change.
std::string target_of(const log::Command& command);

// 64 bits of a hash of everything that the client has sent: equal when a request is repeated, different for another
// request with the same id. Values that the proposing node adds or infers are not included, because they may differ in
// a repeated request: times, password hashes, ids of keys, an inferred format. Stored in the state: must be equal on
// all nodes.
std::uint64_t fingerprint_of(const log::Command& command);

}  // namespace cc::state
