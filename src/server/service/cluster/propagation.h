// Clients are only notified of a change once it has propagated: all nodes of this site have it, except those that mark
// their responses as stale. So a client sees it on whichever node it reads from next (decision 0046).
//
// Build the response first, then wait for the revision that it was built from, because the view may advance during the
// wait.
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

// An update of one I/O thread's view that may not have propagated yet.
struct PendingPropagation {
  Revision previous_revision = 0;                      // the view's revision before the update
  consensus::Index log_index = 0;                      // the log entry that must propagate
  std::shared_ptr<PendingLogRequest> pending_request;  // shared by all waiting requests; created on demand
};
using PropagationQueue = std::deque<PendingPropagation>;  // oldest first

// Must be called just before the view advances to a newer revision.
void record_pending_propagation(ServiceContext& services);

// Returns the latest revision of the view that has propagated.
Revision propagated_revision(ServiceContext& services);
bool is_fully_propagated(ServiceContext& services);

// Waits until `revision`, which the view must already have, has propagated. Takes at most about one read lease (see
// store/consensus/read_lease.h).
Task<> await_propagation(ServiceContext& services, Revision revision);
// The callback form of await_propagation(). Runs `callback` on this I/O thread, never synchronously.
void run_after_propagation(ServiceContext& services, Revision revision, std::function<void()> callback);

// Waits only if one of these configs has just changed. Used for clients that cannot request a minimum revision, so that
// their next read does not find an older value on another node. Ignores WatchKey::after_revision.
Task<> await_configs_propagated(ServiceContext& services, std::vector<view::WatchKey> watch_keys);
// Like await_configs_propagated(), for one config, or for all configs of `applications` and the shared application.
Task<> await_config_propagated(ServiceContext& services, const ConfigAddress& address);
Task<> await_applications_propagated(ServiceContext& services, std::string_view environment,
                                     std::span<const std::string> applications);

}  // namespace cc::service
