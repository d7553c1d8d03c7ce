#include "encryption.h"

#include <array>
#include <climits>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>

namespace config_center::detail {
namespace {

using Bytes = std::vector<unsigned char>;
using Cipher = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

constexpr std::string_view kHeader = "config-center copy 1\n";
constexpr int kSaltBytes = 16;
constexpr int kNonceBytes = 12;
constexpr int kTagBytes = 16;
constexpr std::size_t kNonceOffset = kHeader.size() + kSaltBytes;
constexpr std::size_t kBodyOffset = kNonceOffset + kNonceBytes;

// Encrypts or decrypts the body of a content in place, and writes or verifies the tag behind it.
bool transform_body(Bytes& content, const std::string& key, bool encrypts) {
  if (content.size() < kBodyOffset + kTagBytes || content.size() > INT_MAX) return false;
  const Bytes key_bytes(key.begin(), key.end());
  std::array<unsigned char, 32> derived{};
  std::size_t derived_size = derived.size();
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> hkdf(EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr),
                                                                         EVP_PKEY_CTX_free);
  const bool has_key = hkdf && EVP_PKEY_derive_init(hkdf.get()) > 0 &&
                       EVP_PKEY_CTX_set_hkdf_md(hkdf.get(), EVP_sha256()) > 0 &&
                       EVP_PKEY_CTX_set1_hkdf_key(hkdf.get(), key_bytes.data(), static_cast<int>(key.size())) > 0 &&
                       EVP_PKEY_CTX_set1_hkdf_salt(hkdf.get(), &content[kHeader.size()], kSaltBytes) > 0 &&
                       EVP_PKEY_CTX_add1_hkdf_info(hkdf.get(), content.data(), static_cast<int>(kHeader.size())) > 0 &&
                       EVP_PKEY_derive(hkdf.get(), derived.data(), &derived_size) > 0;

  unsigned char* body = &content[kBodyOffset];
  unsigned char* tag = &content[content.size() - kTagBytes];
  int written = 0;
  const Cipher cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  return has_key && cipher &&
         EVP_CipherInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, derived.data(), &content[kNonceOffset],
                           encrypts ? 1 : 0) > 0 &&
         EVP_CipherUpdate(cipher.get(), body, &written, body, static_cast<int>(tag - body)) > 0 &&
         (encrypts || EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag) > 0) &&
         EVP_CipherFinal_ex(cipher.get(), tag, &written) > 0 &&
         (!encrypts || EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag) > 0);
}

}  // namespace

bool is_encrypted(const std::string& content) {
  return std::string_view(content).substr(0, kHeader.size()) == kHeader;
}

std::optional<std::string> encrypt(const std::string& body, const std::string& key) {
  Bytes content(kHeader.begin(), kHeader.end());
  content.resize(kBodyOffset);
  content.insert(content.end(), body.begin(), body.end());
  content.resize(content.size() + kTagBytes);
  if (RAND_bytes(&content[kHeader.size()], kSaltBytes + kNonceBytes) != 1) return std::nullopt;
  if (!transform_body(content, key, true)) return std::nullopt;
  return std::string(content.begin(), content.end());
}

std::optional<std::string> decrypt(const std::string& content, const std::string& key) {
  Bytes bytes(content.begin(), content.end());
  if (!transform_body(bytes, key, false)) return std::nullopt;
  return std::string(bytes.begin() + kBodyOffset, bytes.end() - kTagBytes);
}

}  // namespace config_center::detail
