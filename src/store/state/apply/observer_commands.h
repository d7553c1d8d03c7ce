// Which commands the leader accepts from an observer: those that users cause through it.
#pragma once

#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace cc::state {

// The command with the time `now`. permission_denied if the bytes are no command of this version, or one that concerns
// the cluster as a whole.
Result<std::string> from_observer(std::string_view command, Wall now);

}  // namespace cc::state
