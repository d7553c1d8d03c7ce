// The whole state as a file: a copy of the SQLite database at the time when the snapshot began.
#pragma once

#include <memory>
#include <stop_token>

#include "base/result.h"
#include "base/system/file.h"
#include "store/state/state.h"

namespace cc::state {

// Pins the committed state in a read transaction on a new connection, until the snapshot is written or destroyed. Once
// `stop` is requested, write_to() fails with unavailable and leaves an incomplete file.
Result<std::unique_ptr<State::Snapshot>> open_snapshot(const Path& file, const std::stop_token& stop = {});

}  // namespace cc::state
