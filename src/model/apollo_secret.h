#pragma once

#include <algorithm>
#include <string_view>

namespace cc {

// Returns true if the secret of an Apollo access key can be imported: 16 to 128 ASCII characters without spaces.
inline bool is_valid_apollo_secret(std::string_view secret) {
  return secret.size() >= 16 && secret.size() <= 128 &&
         std::ranges::all_of(secret, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace cc
