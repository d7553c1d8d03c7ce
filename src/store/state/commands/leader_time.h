// Makes commands carry the leader's time, whichever node received the request, because freezes are checked against it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace cc::state {

// Returns a copy of the encoded command with the time `now` if its own time is off by more than a second. Returns
// nullopt otherwise, or if the bytes are not a command. Parses only the first fields.
std::optional<std::string> restamp_command_if_skewed(std::string_view encoded_command, Timestamp now);

}  // namespace cc::state
