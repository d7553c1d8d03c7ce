// The time of a command is that of the leader, whichever node has received the request: it decides about freeze times.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace cc::state {

// The command with the time `now`, if its own time differs by more than a second. Nothing if that is right, or if the
// bytes are no command. Reads only the beginning of the command.
std::optional<std::string> restamp_command_if_skewed(std::string_view command, Timestamp now);

}  // namespace cc::state
