// The stored contents of secret configs and drafts: encrypted (store/sealing/keyring.h). Code without the keys can only
// see that they are encrypted.
#pragma once

#include <string_view>

namespace cc {

// Prefix of encrypted contents. It is invalid UTF-8, so no config begins with it.
inline constexpr std::string_view kSealedMagic =
    "\xff"
    "CCS1";

// Suffix of a config's entity tag in responses that show its encrypted values in the clear. A client that gets the
// permission later has a tag without it, and so fetches the content again.
inline constexpr std::string_view kTagOfValues = "-values";

inline bool is_sealed(std::string_view content) {
  return content.starts_with(kSealedMagic);
}

}  // namespace cc
