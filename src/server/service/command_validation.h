// The last check of a command before it is proposed, whichever protocol and service built it.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/result.h"

namespace cc::service {

inline constexpr std::size_t kMaxCommandTextBytes = 64u << 10;

// Fails with invalid_argument unless each `bytes` field is UTF-8 of at most kMaxCommandTextBytes. Exempt are only the
// fields for contents, keys and ciphertexts, so a new field is checked without further work. Services check their own
// tighter limits first, with messages that name the parameter.
// REQUIRES: `encoded_command` is a serialized log::Command.
Result<> validate_command(std::string_view encoded_command);

}  // namespace cc::service
