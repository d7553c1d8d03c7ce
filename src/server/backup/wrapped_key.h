// The encryption key of a backup, wrapped so that a recovery secret opens the backup without the machine that made it.
//
// The wrapping key is derived from the Argon2id hash of the secret. So a node can wrap for a user's password, of which
// it has only the hash. There is one entry for each secret, with little-endian numbers:
//
//   passes (4 bytes) | memory in KiB (4) | salt (16) | nonce (24) | length (4) | key, in a libsodium secretbox
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::backup {

inline constexpr std::size_t kMaxRecoverySecrets = 16;

// Returns true if `password_hash` is an Argon2id hash as libsodium writes it. An imported bcrypt hash is not.
bool can_wrap_with(std::string_view password_hash);

// Wraps `encryption_key` for the first kMaxRecoverySecrets hashes that can_wrap_with() accepts. Returns "" if there are
// none.
std::string wrap_key(std::string_view encryption_key, std::span<const std::string> password_hashes);

// Returns the key, or nullopt if `secret` opens no entry or the entries are malformed. Computes one hash for each
// entry, and fails if there is not enough memory for that.
Result<std::optional<std::string>> unwrap_key(std::string_view wrapped_key, std::string_view secret);

}  // namespace cc::backup
