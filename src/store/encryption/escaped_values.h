// Finds tokens that only a parser sees, because their characters are written as escapes: SEALED\u0028…\u0029. Queries
// of the state and key rotation search the bytes of a content, so such a token is never valid.
#pragma once

#include <string_view>

namespace cc::encryption {

// Returns true if `content` has more tokens once the escapes of any format are decoded. Takes linear time.
bool has_escaped_values(std::string_view content);

}  // namespace cc::encryption
