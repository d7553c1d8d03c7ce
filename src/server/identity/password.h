// Password hashing with Argon2id (libsodium). Takes tens of milliseconds and much memory: use a worker thread.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::identity {

// Fails with invalid_argument unless the password is 8 to 256 bytes of UTF-8 and hard to guess: not a common password,
// keyboard pattern, date or the user's name. Takes at most 1 ms.
Result<> validate_password_strength(std::string_view password, std::string_view user = {});
// Estimated strength of a secret in bits, for an attacker who tries words, sequences, dates and repetitions first. Uses
// the first 100 bytes; takes about 1 ms.
double estimate_entropy_bits(std::string_view secret);
Result<std::string> hash_password(std::string_view password);  // PHC string
// Checks a hash from another product. Fails with invalid_argument unless it is bcrypt with a cost that a login can
// afford.
Result<> validate_imported_password_hash(std::string_view hash);
// Stored for a user who has no password yet. It matches none.
inline constexpr std::string_view kLockedPasswordHash = "!";

// Verified in place of the hash of an unknown user, so that the check takes the same time: a hash of zeros.
inline constexpr std::string_view kDummyPasswordHash =
    "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
// The hash "" matches no password, and the check takes the normal time.
bool verify_password(std::string_view hash, std::string_view password) noexcept;

}  // namespace cc::identity
