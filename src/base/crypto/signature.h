// Ed25519 signatures with a key pair that is derived from a secret. Public keys and signatures are in base64url.
#pragma once

#include <string>
#include <string_view>

namespace cc {

std::string derive_public_key(std::string_view secret);
// Signing is deterministic: the same secret and bytes always yield the same signature.
std::string sign_with_derived_key(std::string_view secret, std::string_view bytes);
// Also returns false if the key or signature is malformed, or if the signature's encoding is not canonical.
bool verify_signature(std::string_view public_key, std::string_view bytes, std::string_view signature);

}  // namespace cc
