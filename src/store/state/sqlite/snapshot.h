// The whole state as a file: a copy of the SQLite database at the time when the snapshot began.
#pragma once

#include <memory>
#include <stop_token>

#include "base/result.h"
#include "base/system/file.h"
#include "store/state/state.h"

namespace cc::state {

// Holds the committed state on its own connection, until it is written or discarded. write() ends early, with
// `unavailable` and an incomplete file, once `stop` is requested.
Result<std::unique_ptr<State::Snapshot>> open_snapshot(const Path& file, const std::stop_token& stop = {});

}  // namespace cc::state
