// Keeps the index of this node's state current (src/store/state/index). While many changes are made, it works slowly
// and falls behind: searches then take longer, and changes do not.
#pragma once

#include <atomic>
#include <cstdint>
#include <stop_token>

#include "base/async/event_notifier.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Runs until `stop` is requested. `committed`: notified after each commit to the state. `lag` gets
// IndexWriter::Progress::lag.
void update_index(const Settings& settings, EventNotifier& committed, std::atomic<std::uint64_t>& lag,
                  const std::stop_token& stop);

}  // namespace cc::node
