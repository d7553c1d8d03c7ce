// Encrypted values inside an otherwise readable document, as in `password: SEALED(…)`. A value decrypts only within its
// scope: the "environment/application" for which it was encrypted.
//
//   token     = "SEALED(" base64url(key_id[4] nonce[24] XChaCha20-Poly1305(plaintext)) ")"
//   plaintext = length[4] value, zero-padded to a multiple of 32 bytes
//
// Authorized callers see each value as a string in the document's format, such as `password: "a: b"` in YAML. Errors
// never depend on a decrypted value, since they could leak it to unauthorized users. All functions are thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/merge/decrypted_values.h"
#include "model/types.h"
#include "store/encryption/keyring.h"

namespace cc::encryption {

inline constexpr std::size_t kMaxEncryptedValuesPerConfig = 100;
// Every node decrypts a release on its log thread, which delays all other changes. So it parses at most this much of a
// document: of a larger one, only the lines with tokens.
inline constexpr std::size_t kMaxParsedBytes = 64u << 10;

// Returns true if `content` contains a token, even a truncated or escaped one.
bool has_encrypted_values(std::string_view content);

// Returns a token for `value` in the scope of `address`. The nonce is random, so every call yields a different token.
std::string encrypt_value(const Keyring& keyring, const ConfigAddress& address, std::string_view value);
// Like encrypt_value(), but yields the same token for the same value in the same config.
std::string encrypt_value_deterministically(const Keyring& keyring, const ConfigAddress& address,
                                            std::string_view value);

struct DecryptedDocument {
  std::string content;
  // True if a program that parses `content` would get a token as a value, or as part of one.
  bool has_undecryptable_values = false;
};
// Decrypts the tokens in `content`. Tokens in comments, and those that fail to decrypt, are left unchanged.
DecryptedDocument decrypt_document(const Keyring& keyring, const ConfigAddress& address, ConfigFormat format,
                                   std::string_view content);
// Returns only the content of decrypt_document().
std::string decrypt_values(const Keyring& keyring, const ConfigAddress& address, ConfigFormat format,
                           std::string_view content);

// Returns the plaintext of each token in `content` that decrypts.
DecryptedValues collect_decrypted_values(const Keyring& keyring, const ConfigAddress& address,
                                         std::string_view content);

// Returns `content` with the tokens of `values` decrypted, and quoted as the format requires. If it cannot be parsed,
// they are inserted as they are.
std::string insert_decrypted_values(ConfigFormat format, std::string_view content, const DecryptedValues& values);

// Fails with invalid_argument if a token is truncated or escaped, belongs to another scope, or is somewhere
// decrypt_values() cannot substitute it, or if there are more than kMaxEncryptedValuesPerConfig.
// REQUIRES: `content` passes validate_syntax().
Result<> validate_encrypted_values(const Keyring& keyring, const ConfigAddress& address, ConfigFormat format,
                                   std::string_view content);

// Re-encrypts the tokens in `source_content` so that it can be copied from `source` to `target`. `target_content` is
// the target's current content, or empty. Its tokens are reused for equal values, so those do not appear to change.
// Tokens that fail to decrypt are left unchanged.
std::string reencrypt_values_for_target(const Keyring& keyring, const ConfigAddress& source,
                                        std::string_view source_content, const ConfigAddress& target,
                                        std::string_view target_content);

// Applies Keyring::reencrypt_value() to every token. Returns nullopt if none changed.
std::optional<std::string> reencrypt_values(const Keyring& keyring, std::string_view application_scope,
                                            std::string_view content);
// Returns the first half of the nonce of a decoded token. Keyring::reencrypt_value() keeps it, so that a token can be
// recognized after its key is retired.
std::string value_identity(std::string_view ciphertext);
// Returns true if a token in `content` needs a key that the keyring does not have, which may have been retired.
bool has_retired_values(const Keyring& keyring, std::string_view content);
// Replaces each token of a retired key with the one in `current` that rotations have made of it, if there is one.
std::string replace_retired_values(const Keyring& keyring, const ConfigAddress& address, std::string_view content,
                                   std::string_view current);
// Returns the key ID of each token that decrypts in `application_scope`.
std::vector<std::string> collect_key_ids(const Keyring& keyring, std::string_view application_scope,
                                         std::string_view content);

// A document that passes validate_syntax().
struct Document {
  ConfigFormat format = ConfigFormat::text;
  std::string_view content;
};

// Fails with invalid_argument if `updated` replaces a key's token with plaintext, or with timeout after `deadline`. It
// decrypts nothing, so an unauthorized user cannot use it to confirm a guess.
Result<> check_no_plaintext_downgrade(const ConfigAddress& address, Document previous, Document updated,
                                      const Deadline& deadline = {});

// What to do when a previously encrypted value is now plaintext and its token cannot be restored.
enum class PlaintextPolicy { reject, allow };

// Returns `updated` with the plaintext of any value from `previous` replaced by its original token, keeping all other
// edits. With PlaintextPolicy::reject, it then applies check_no_plaintext_downgrade().
// REQUIRES: The author of `updated` may see the values in `previous`, because the result would confirm a guess.
Result<std::string> reencrypt_revealed_values(const Keyring& keyring, const ConfigAddress& address, Document previous,
                                              Document updated, PlaintextPolicy policy, const Deadline& deadline = {});

}  // namespace cc::encryption
