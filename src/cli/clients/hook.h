// Runs a command of the user after an event.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "base/system/file.h"
#include "cli/deferred_signals.h"

namespace cc::cli {

// Runs `command` with sh and waits for its end. `env_vars` are added to the environment. `stdin_path` is its standard
// input (empty: that of this process). Deferred signals are forwarded to it. Returns its exit status, or 128 + N if
// signal N ended it, and an error if it could not be started.
Result<int> run_hook(const std::string& command, const std::map<std::string, std::string>& env_vars,
                     const Path& stdin_path, DeferredSignals& signals);

}  // namespace cc::cli
