// Commands that are accepted when the disk is nearly full.
#pragma once

#include <string_view>

namespace cc::state {

// Whether a command frees space, or revokes access, which must not wait for free space.
bool is_essential(std::string_view command);

}  // namespace cc::state
