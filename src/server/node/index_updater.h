// Keeps the index of this node's state current (src/store/state/index). While many changes are made, it works slowly
// and falls behind: searches then take longer, and changes do not.
#pragma once

#include <atomic>
#include <cstdint>
#include <stop_token>

#include "base/async/event_notifier.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Runs until `stop` is requested. `commit_notifier`: notified after each commit to the state. `index_lag` gets
// IndexWriter::Progress::index_lag.
void run_index_updater(const Settings& settings, EventNotifier& commit_notifier, std::atomic<std::uint64_t>& index_lag,
                       const std::stop_token& stop);

}  // namespace cc::node
