// Encrypts the copy of the configs on disk.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace cc::agent {

// The environment variable with the key of the copies.
inline constexpr const char* kCopyKeyVariable = "CONFIG_CENTER_COPY_KEY";

// Returns true for an access key. Unlike a login or the token of a workload, it outlasts a restart.
constexpr bool is_access_key(std::string_view credential) {
  return credential.starts_with("ck_");
}

class CopyKey {
 public:
  // Derives the key from kCopyKeyVariable, or else from `credential` if that is an access key.
  static std::optional<CopyKey> derive(std::string_view credential);

  // Returns a random nonce, followed by the ciphertext.
  [[nodiscard]] std::string encrypt(std::string_view plaintext) const;
  // Returns nullopt if `bytes` are damaged, or were encrypted with another key.
  [[nodiscard]] std::optional<std::string> decrypt(std::string_view bytes) const;

 private:
  explicit CopyKey(std::string key) : key_(std::move(key)) {}
  std::string key_;
};

}  // namespace cc::agent
