// The parts of the encrypted storage formats that can be inspected without keys. See store/encryption/keyring.h for the
// encryption itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace cc {

// Encrypted content starts with these bytes. They are invalid UTF-8, so no plaintext config can.
inline constexpr std::string_view kEncryptedContentMagic =
    "\xff"
    "CCS1";

// Appended to a config's ETag when the response shows its inline values decrypted. A client that gains the permission
// later holds an ETag without the suffix, and therefore fetches the content again.
inline constexpr std::string_view kRevealedEtagSuffix = "-values";

inline bool is_encrypted(std::string_view content) {
  return content.starts_with(kEncryptedContentMagic);
}

// Starts an encrypted value inside a plaintext document. See store/encryption/inline_values.h.
inline constexpr std::string_view kEncryptedValuePrefix = "SEALED(";
inline constexpr std::string_view kEncryptedValueAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
// Returns a view of the first complete "SEALED(…)" token at or after `offset`, or an empty view if there is none.
std::string_view find_encrypted_value(std::string_view text, std::size_t offset = 0);

// A wrapped (encrypted) keyring starts with this magic, a one-byte key count, and the key IDs.
inline constexpr std::string_view kKeyringMagic = "CCKR2";
inline constexpr std::size_t kEncryptionKeyIdBytes = 4;
// Returns the concatenated key IDs, ending with the key used for new data. Empty if the header is malformed.
std::string_view extract_packed_key_ids(std::string_view wrapped_keyring);
bool has_key_id(std::string_view packed_key_ids, std::string_view key_id);

// Each ciphertext is bound to an encryption context, and decrypts only with the same one. The context of a config's
// content is its address. The part before the first slash selects the data key: it is either an environment name, or
// this value for data that observers must not read.
inline constexpr std::string_view kVotersOnlyKeyScope = ".";  // Not a valid environment name.
inline constexpr std::string_view kGuardEncryptionContext = "./guard";
std::string password_encryption_context(std::string_view user_name);
std::string receiver_encryption_context(std::string_view subscription_name, std::string_view field);
// Only a read-only access key uses its environment's data key, so observers can decrypt only credentials that merely
// read what they serve. An empty `environment` means all environments.
std::string access_key_encryption_context(std::string_view access_key_id, std::string_view environment, bool read_only);

// A stored item that key rotation must visit: either a ciphertext or a document that may contain encrypted values.
struct EncryptedItem {
  // The numeric values are persisted in the Raft log. The kinds after `quote` are credentials.
  enum class Kind : std::uint8_t {
    release,
    draft,
    edit,
    report,
    comment,
    quote,
    change_guard,
    environment_guard,
    team_guard,
    receiver_address,
    receiver_secret,
    access_key,
    password,
  };
  Kind kind = Kind::release;
  std::string key, name;  // Together with `number`, these identify the item within its kind.
  std::uint64_t number = 0;
  std::string encryption_context, bytes;
};

}  // namespace cc
