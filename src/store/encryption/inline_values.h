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
// The maximum estimate_parse_cost() of a document with encrypted values. Every node parses such a document on its log
// thread, which delays all other changes.
inline constexpr std::size_t kMaxDocumentParseCost = 64u << 10;

// Returns true if `content` contains a token, even a truncated one.
bool has_encrypted_values(std::string_view content);
// Returns true if a program that parses `content` would get a token as a value, or as part of one.
bool has_encrypted_values_outside_comments(ConfigFormat format, std::string_view content);

// Returns a token for `value` in the scope of `address`. The nonce is random, so every call yields a different token.
std::string encrypt_value(const Keyring& keyring, const ConfigAddress& address, std::string_view value);

// Returns `content` with its tokens decrypted. Tokens in comments, and those that fail to decrypt, are left unchanged.
std::string decrypt_values(const Keyring& keyring, const ConfigAddress& address, ConfigFormat format,
                           std::string_view content);

// Returns the plaintext of each token in `content` that decrypts.
DecryptedValues collect_decrypted_values(const Keyring& keyring, const ConfigAddress& address,
                                         std::string_view content);

// Fails with invalid_argument if a token is truncated, belongs to another scope, or is somewhere decrypt_values()
// cannot substitute it, or if the document exceeds one of the limits above.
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
