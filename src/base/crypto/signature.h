// Ed25519 signatures with a key pair that is derived from a secret. Public keys and signatures are in base64url.
#pragma once

#include <string>
#include <string_view>

namespace cc {

std::string derive_public_key(std::string_view secret);
// The same bytes always get the same signature.
std::string sign_with_secret(std::string_view secret, std::string_view bytes);
// False also for a malformed key or signature, and for another encoding of the same signature.
bool verify_signature(std::string_view public_key, std::string_view bytes, std::string_view signature);

}  // namespace cc
