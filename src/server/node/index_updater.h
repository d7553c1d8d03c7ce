// Keeps the index of this node's state up to date (src/store/state/index). It runs at a low priority, so on a saturated
// machine searches slow down rather than reads and writes.
#pragma once

#include <atomic>
#include <cstdint>
#include <stop_token>

#include "base/async/event_notifier.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Runs until `stop` is requested. `commit_notifier` must be notified after each commit to the state. `search_index_lag`
// receives SearchIndexWriter::Progress::pending_entry_count.
void run_search_index_updater(const Settings& settings, EventNotifier& commit_notifier,
                              std::atomic<std::uint64_t>& search_index_lag, const std::stop_token& stop);

}  // namespace cc::node
