// Read consistency. By default a read immediately returns the data of this node, which includes everything that a
// node of its site has acknowledged or told a client of (propagation.h).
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
  bool is_requested() const { return strong || min_revision != 0; }
};

// A node that needs longer to catch up is too far behind to wait for.
constexpr std::chrono::seconds kCatchUpTimeout{10};

// Waits until this node has everything that any node acknowledged before the call. unavailable when no leader responded
// in time.
Task<Result<>> await_read_barrier(ServiceContext& services, SteadyTime deadline,
                                  AbortPolicy abort_policy = AbortPolicy::if_stalled);

// Waits until this I/O thread has the requested revision. unavailable when no leader responded in time. timeout, with
// the node's revision, when min_revision is not reached within kCatchUpTimeout.
Task<Result<>> await_consistency(ServiceContext& services, SessionPtr session, SteadyTime deadline,
                                 ReadConsistency consistency);

// For protocols whose clients name a revision that may come from another site, but also from another server or from
// before a restore. Waits a moment for it, unless this node has no leader. Succeeds if the revision has arrived, or
// does not exist; unavailable if this node is stale, and so cannot tell.
Task<Result<>> await_client_revision(ServiceContext& services, SessionPtr session, Revision revision);

}  // namespace cc::service
