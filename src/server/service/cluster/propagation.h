// A client is told of a change only when it is settled: all nodes of this site have it, except those that mark their
// responses as stale. So the client reads it at whichever node it asks next (decision 0046).
//
// Build the response first, and then wait for the revision that it was built from: the view may change meanwhile.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "model/types.h"
#include "server/service/await_log.h"
#include "store/view/config_view.h"

namespace cc::service {

// A change of the view of one I/O thread that may not be settled yet.
struct PendingPropagation {
  Revision previous_revision = 0;             // of the view
  consensus::Index index = 0;                 // the change is settled when this entry is
  std::shared_ptr<PendingLogRequest> waiter;  // shared by all who wait; null until the first
};
using PropagationQueue = std::deque<PendingPropagation>;  // oldest first

// Call it before the view gets a newer revision.
void track_propagation(ServiceContext& services);

// At most the revision of the view.
Revision propagated_revision(ServiceContext& services);
bool is_fully_propagated(ServiceContext& services);

// These wait for about a lease at most: store/consensus/read_lease.h. requires: the view has `revision`
Task<> await_propagation(ServiceContext& services, Revision revision);
// Runs `callback` on this I/O thread, never before it returns.
void run_after_propagation(ServiceContext& services, Revision revision, std::function<void()> callback);

// For a client that has read these configs, and cannot ask for a minimum revision next time: it must not find an older
// value at another node. Waits only if one of them has just changed. Ignores WatchKey::after.
Task<> await_configs_propagated(ServiceContext& services, std::vector<view::WatchKey> watch_keys);
// The same for one config; for all configs of these applications and of the shared one.
Task<> await_config_propagated(ServiceContext& services, const ConfigAddress& address);
Task<> await_applications_propagated(ServiceContext& services, std::string_view environment,
                                     std::span<const std::string> applications);

}  // namespace cc::service
