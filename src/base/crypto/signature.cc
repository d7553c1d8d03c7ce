#include "base/crypto/signature.h"

#include <array>
#include <cstddef>

#include <sodium.h>

#include "base/crypto/crypto.h"

namespace cc {
namespace {

const unsigned char* signing_input(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

template <std::size_t Size>
std::string signing_output(const std::array<unsigned char, Size>& bytes) {
  return to_base64url({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

struct SigningPair {
  explicit SigningPair(std::string_view secret) {
    static_assert(crypto_sign_SEEDBYTES == 32, "as many bytes as HMAC-SHA256 has");
    crypto_sign_seed_keypair(public_key.data(), private_key.data(), signing_input(hmac_sha256(secret, "signing key")));
  }
  std::array<unsigned char, crypto_sign_PUBLICKEYBYTES> public_key{};
  std::array<unsigned char, crypto_sign_SECRETKEYBYTES> private_key{};
};

}  // namespace

std::string public_key_of_secret(std::string_view secret) {
  return signing_output(SigningPair(secret).public_key);
}

std::string sign_with_secret(std::string_view secret, std::string_view bytes) {
  std::array<unsigned char, crypto_sign_BYTES> signature{};
  crypto_sign_detached(signature.data(), nullptr, signing_input(bytes), bytes.size(),
                       SigningPair(secret).private_key.data());
  return signing_output(signature);
}

bool is_signed_by(std::string_view public_key, std::string_view bytes, std::string_view signature) {
  const auto key = from_base64url(public_key), raw = from_base64url(signature);
  return key && key->size() == crypto_sign_PUBLICKEYBYTES && raw && raw->size() == crypto_sign_BYTES &&
         to_base64url(*raw) == signature &&
         crypto_sign_verify_detached(signing_input(*raw), signing_input(bytes), bytes.size(), signing_input(*key)) == 0;
}

}  // namespace cc
