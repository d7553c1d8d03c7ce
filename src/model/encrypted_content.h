// The stored contents of secret configs and drafts: encrypted (store/encryption/keyring.h). Code without the keys can
// only see that they are encrypted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace cc {

// Prefix of encrypted contents. It is invalid UTF-8, so no config begins with it.
inline constexpr std::string_view kEncryptedMagic =
    "\xff"
    "CCS1";

// Suffix of a config's entity tag in responses that show its encrypted values in the clear. A client that gets the
// permission later has a tag without it, and so fetches the content again.
inline constexpr std::string_view kRevealedEtagSuffix = "-values";

inline bool is_encrypted(std::string_view content) {
  return content.starts_with(kEncryptedMagic);
}

// The beginning of a single encrypted value in a document: store/encryption/inline_values.h.
inline constexpr std::string_view kEncryptedValuePrefix = "SEALED(";
inline constexpr std::string_view kEncryptedValueAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
// The next complete encrypted value from `offset` on; empty if there is none.
std::string_view find_encrypted_value(std::string_view text, std::size_t offset = 0);

// A wrapped keyring begins with this, the number of its keys in one byte, and their ids.
inline constexpr std::string_view kKeyringMagic = "CCKR2";
inline constexpr std::size_t kKeyIdBytes = 4;
// The ids of its keys, one after the other; the last key encrypts. Empty if the bytes are no wrapped keyring.
std::string_view keyring_key_ids(std::string_view wrapped_keyring);
bool has_key_id(std::string_view packed_key_ids, std::string_view key_id);

// Bytes are encrypted for a place, and can be decrypted only for the same one. The place of a content is the key of its
// config. The text before the first slash selects the data key: that of an environment, or that of the voters.
inline constexpr std::string_view kVotersOnlyKeyScope = ".";  // no environment can have this name
inline constexpr std::string_view kGuardEncryptionContext = "./guard";
std::string password_encryption_context(std::string_view user_name);
std::string receiver_encryption_context(std::string_view subscription_name, std::string_view field);
// Observers get only access keys that can do nothing but read what they serve. `environment`: "" for all.
std::string access_key_encryption_context(std::string_view access_key_id, std::string_view environment, bool read_only);

// Stored bytes that are encrypted, or a document that may have encrypted values.
struct EncryptedItem {
  // The numbers are in the log. Those after `quote` are credentials.
  enum class Kind : std::uint8_t {
    release,
    draft,
    gray_release,
    gray_content,
    proposed_content,
    comment,
    quote,
    guard,
    receiver_address,
    receiver_secret,
    access_key,
    password,
  };
  Kind kind = Kind::release;
  std::string key, name;  // with `number`, they identify the item among those of its kind
  std::uint64_t number = 0;
  std::string encryption_context, bytes;
};

}  // namespace cc
