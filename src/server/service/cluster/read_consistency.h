// Stronger guarantees for reads. By default, a read immediately returns this node's data, which includes every change
// that a node of its site has acknowledged or reported to a client (see propagation.h).
#pragma once

#include <chrono>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

struct ReadConsistency {
  bool linearizable = false;  // linearizable: includes everything that any node acknowledged before the request
  Revision min_revision = 0;  // includes at least this revision, which the client may have from another node
  bool has_requirements() const { return linearizable || min_revision != 0; }
};

// A node that needs longer to catch up is too far behind to wait for.
constexpr std::chrono::seconds kCatchUpTimeout{10};

// Waits until this node has everything that any node acknowledged before the call. Fails with unavailable if no leader
// responds in time.
Task<Result<>> await_read_barrier(ServiceContext& services, SteadyTime deadline,
                                  LogWaitAbortPolicy abort_policy = LogWaitAbortPolicy::if_stalled);

// Waits until this I/O thread's view satisfies `consistency`. Fails with unavailable if no leader responds in time, and
// with timeout, reporting the node's revision, if min_revision is not reached within kCatchUpTimeout.
Task<Result<>> await_consistency(ServiceContext& services, SessionPtr session, SteadyTime deadline,
                                 ReadConsistency consistency);

// Waits briefly for a revision sent by a client, unless this node has no leader. It may come from another site, but
// also from an unrelated server or from before a restore, so this succeeds even if it never arrives. In that case a
// stale node fails with unavailable, because it cannot tell whether the revision exists.
Task<Result<>> await_client_revision(ServiceContext& services, SessionPtr session, Revision revision);

}  // namespace cc::service
