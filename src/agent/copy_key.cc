#include "agent/copy_key.h"

#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <sodium/crypto_secretbox.h>

#include "base/crypto/crypto.h"

namespace cc::agent {
namespace {

std::vector<unsigned char> to_sodium_bytes(std::string_view text) {
  return {text.begin(), text.end()};
}

}  // namespace

std::optional<CopyKey> CopyKey::derive(std::string_view credential) {
  const char* const setting = std::getenv(kCopyKeyVariable);
  const bool has_setting = setting != nullptr && *setting != '\0';
  if (!has_setting && !is_access_key(credential)) return std::nullopt;
  // The secret is the message, as in HKDF. A long HMAC key would be replaced by its SHA-256, which the copy contains.
  return CopyKey(hmac_sha256("config-center agent copy", has_setting ? setting : credential));
}

std::string CopyKey::encrypt(std::string_view plaintext) const {
  const std::string nonce = random_bytes(crypto_secretbox_NONCEBYTES);
  std::vector<unsigned char> box(plaintext.size() + crypto_secretbox_MACBYTES);
  crypto_secretbox_easy(box.data(), to_sodium_bytes(plaintext).data(), plaintext.size(), to_sodium_bytes(nonce).data(),
                        to_sodium_bytes(key_).data());
  return nonce + std::string(box.begin(), box.end());
}

std::optional<std::string> CopyKey::decrypt(std::string_view bytes) const {
  if (bytes.size() <= crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES) return std::nullopt;
  const auto nonce = to_sodium_bytes(bytes.substr(0, crypto_secretbox_NONCEBYTES));
  const auto box = to_sodium_bytes(bytes.substr(crypto_secretbox_NONCEBYTES));
  std::vector<unsigned char> plaintext(box.size() - crypto_secretbox_MACBYTES);
  if (crypto_secretbox_open_easy(plaintext.data(), box.data(), box.size(), nonce.data(),
                                 to_sodium_bytes(key_).data()) != 0)
    return std::nullopt;
  return std::string(plaintext.begin(), plaintext.end());
}

}  // namespace cc::agent
