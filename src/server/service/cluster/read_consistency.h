// Read consistency. By default a read immediately returns the data of this node, which includes everything that this
// node has acknowledged.
#pragma once

#include <chrono>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

struct ReadConsistency {
  bool strong = false;        // linearizable: includes everything that any node acknowledged before the request
  Revision min_revision = 0;  // includes at least this revision, which the client may have from another node
  bool asked() const { return strong || min_revision != 0; }
};

// A node that needs longer to catch up is too far behind to wait for.
constexpr std::chrono::seconds kLongestCatchUp{10};

// The maximum time that a read without ?consistency=strong waits for the leader, so that the client does not see an old
// value after a new one. Then it returns the data of the node.
constexpr std::chrono::seconds kLongestBarrier{2};

// Waits until this node has everything that any node acknowledged before the call. unavailable when no leader responded
// in time.
Task<Result<>> await_what_is_acknowledged(Context& context, Mono deadline);

// Waits until this I/O thread has the requested revision. unavailable when no leader responded in time. timeout, with
// the node's revision, when min_revision is not reached within kLongestCatchUp.
Task<Result<>> await_consistency(Context& context, SessionPtr session, Mono deadline, ReadConsistency wanted);

}  // namespace cc::service
