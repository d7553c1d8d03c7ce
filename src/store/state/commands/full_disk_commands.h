// Commands that are accepted when the disk is nearly full.
#pragma once

#include <string_view>

namespace cc::state {

// Returns true if the encoded command frees space or revokes access. Neither must wait for free space.
bool is_allowed_on_full_disk(std::string_view encoded_command);

}  // namespace cc::state
