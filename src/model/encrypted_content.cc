#include "model/encrypted_content.h"

#include <fmt/format.h>

namespace cc {

std::string_view find_encrypted_value(std::string_view text, std::size_t offset) {
  constexpr std::size_t kMinLength = 80;  // characters between the brackets; shorter texts are ordinary text
  for (std::size_t pos = text.find(kEncryptedValuePrefix, offset); pos != std::string_view::npos;
       pos = text.find(kEncryptedValuePrefix, pos + 1)) {
    const std::size_t end = text.find_first_not_of(kEncryptedValueAlphabet, pos + kEncryptedValuePrefix.size());
    if (end != std::string_view::npos && text[end] == ')' && end - pos - kEncryptedValuePrefix.size() >= kMinLength)
      return text.substr(pos, end + 1 - pos);
  }
  return {};
}

std::string_view extract_packed_key_ids(std::string_view wrapped_keyring) {
  if (!wrapped_keyring.starts_with(kKeyringMagic) || wrapped_keyring.size() == kKeyringMagic.size()) return {};
  const std::size_t size = static_cast<unsigned char>(wrapped_keyring[kKeyringMagic.size()]) * kEncryptionKeyIdBytes;
  const std::string_view ids = wrapped_keyring.substr(kKeyringMagic.size() + 1, size);
  return ids.size() == size ? ids : std::string_view();
}

bool has_key_id(std::string_view packed_key_ids, std::string_view key_id) {
  for (std::size_t pos = 0; pos < packed_key_ids.size(); pos += kEncryptionKeyIdBytes) {
    if (packed_key_ids.substr(pos, kEncryptionKeyIdBytes) == key_id) return true;
  }
  return false;
}

std::string password_encryption_context(std::string_view user_name) {
  return fmt::format("{}/password/{}", kVotersOnlyKeyScope, user_name);
}

std::string receiver_encryption_context(std::string_view subscription_name, std::string_view field) {
  return fmt::format("{}/subscription/{}/{}", kVotersOnlyKeyScope, subscription_name, field);
}

// This cannot collide with a config address, which has more slashes.
std::string access_key_encryption_context(std::string_view access_key_id, std::string_view environment,
                                          bool read_only) {
  return fmt::format("{}/{}", read_only ? environment : kVotersOnlyKeyScope, access_key_id);
}

}  // namespace cc
