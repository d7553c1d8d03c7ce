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
struct UnsettledChange {
  Revision before = 0;               // of the view
  consensus::Index index = 0;        // the change is settled when this entry is
  std::shared_ptr<Pending> waiting;  // shared by all who wait; null until the first
};
using UnsettledChanges = std::deque<UnsettledChange>;  // oldest first

// Call it before the view gets a newer revision.
void note_unsettled_change(Context& context);

// At most the revision of the view.
Revision settled_revision(Context& context);
bool is_all_settled(Context& context);

// These wait for about a lease at most: store/consensus/settling.h. requires: the view has `revision`
Task<> await_settled(Context& context, Revision revision);
// Runs `then` on this I/O thread, never before it returns.
void when_settled(Context& context, Revision revision, std::function<void()> then);

// For a client that has read these configs, and cannot ask for a minimum revision next time: it must not find an older
// value at another node. Waits only if one of them has just changed. Ignores Interest::after.
Task<> await_settled_configs(Context& context, std::vector<view::Interest> read);
// The same for one config; for all configs of these applications and of the shared one.
Task<> await_settled_config(Context& context, const ConfigKey& key);
Task<> await_settled_applications(Context& context, std::string_view environment,
                                  std::span<const std::string> applications);

}  // namespace cc::service
