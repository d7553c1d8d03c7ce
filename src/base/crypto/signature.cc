#include "base/crypto/signature.h"

#include <array>
#include <cstddef>

#include <sodium.h>

#include "base/crypto/crypto.h"

namespace cc {
namespace {

const unsigned char* as_unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

template <std::size_t Size>
std::string array_to_base64url(const std::array<unsigned char, Size>& bytes) {
  return to_base64url({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

struct SigningKeyPair {
  explicit SigningKeyPair(std::string_view secret) {
    static_assert(crypto_sign_SEEDBYTES == 32, "as many bytes as HMAC-SHA256 has");
    crypto_sign_seed_keypair(public_key.data(), private_key.data(),
                             as_unsigned_bytes(hmac_sha256(secret, "signing key")));
  }
  std::array<unsigned char, crypto_sign_PUBLICKEYBYTES> public_key{};
  std::array<unsigned char, crypto_sign_SECRETKEYBYTES> private_key{};
};

}  // namespace

std::string derive_public_key(std::string_view secret) {
  return array_to_base64url(SigningKeyPair(secret).public_key);
}

std::string sign_with_derived_key(std::string_view secret, std::string_view bytes) {
  std::array<unsigned char, crypto_sign_BYTES> signature{};
  crypto_sign_detached(signature.data(), nullptr, as_unsigned_bytes(bytes), bytes.size(),
                       SigningKeyPair(secret).private_key.data());
  return array_to_base64url(signature);
}

bool verify_signature(std::string_view public_key, std::string_view bytes, std::string_view signature) {
  const auto key = from_base64url(public_key), raw = from_base64url(signature);
  return key && key->size() == crypto_sign_PUBLICKEYBYTES && raw && raw->size() == crypto_sign_BYTES &&
         to_base64url(*raw) == signature &&
         crypto_sign_verify_detached(as_unsigned_bytes(*raw), as_unsigned_bytes(bytes), bytes.size(),
                                     as_unsigned_bytes(*key)) == 0;
}

}  // namespace cc
