// Single values that are encrypted inside a readable document: `password: SEALED(…)`. A value can only be opened in
// configs of the application and environment for which it was sealed.
//
//   SEALED( base64url( key number, 4 bytes  nonce, 24 bytes  XChaCha20-Poly1305( length, 4 bytes  value  zeros up to a
//   multiple of 32 bytes )))
//
// Users with permission get the value as a text of the document's format: `password: "a: b"` in YAML. Errors and their
// messages never depend on the value: otherwise a user without permission could find it out.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"
#include "store/encryption/keyring.h"

namespace cc::encryption {

inline constexpr std::size_t kMaxEncryptedValuesPerConfig = 100;  // per config
// The estimate_parse_cost() of a document with such values. The log of each node parses it, and all changes wait
// meanwhile.
inline constexpr std::size_t kMaxDocumentParseCost = 64u << 10;

// Also true for an incomplete value.
bool has_encrypted_values(std::string_view content);

// Returns the text that represents the value in configs of this application and environment. It is different each
// time.
std::string encrypt_value(const Keyring& keyring, const ConfigAddress& address, std::string_view value);

// Returns the content with decrypted values. Values that cannot be decrypted, and those in comments, are not
// replaced.
std::string decrypt_values(const Keyring& keyring, const ConfigAddress& address, Format format,
                           std::string_view content);

// invalid_argument if a value was sealed for another application or environment, or is at a position where
// decrypt_values() cannot write it, or if there are too many values, or the document is too large. requires: `content`
// passes validate_syntax()
Result<> validate_encrypted_values(const Keyring& keyring, const ConfigAddress& address, Format format,
                                   std::string_view content);

// Converts the content of a config of `source` for a config of `target`: its sealed values are encrypted again for that
// place. `target_content`: the current content there, or "". Sealed values that have not changed since `target_content`
// keep their text. Values that cannot be decrypted are not replaced.
std::string reencrypt_values_for_target(const Keyring& keyring, const ConfigAddress& source, std::string_view content,
                                        const ConfigAddress& target, std::string_view target_content);

// The content with Keyring::reencrypt_value() for each value. Nothing if none has changed. `scope`:
// "environment/application".
std::optional<std::string> reencrypt_values(const Keyring& keyring, std::string_view scope, std::string_view content);
// The id of the key of each value that can be decrypted.
std::vector<std::string> collect_key_ids(const Keyring& keyring, std::string_view scope, std::string_view content);

// A document that passes validate_syntax().
struct Document {
  Format format = Format::text;
  std::string_view content;
};

// Refuses a plain-text value under a key whose sealed value in `previous` has disappeared. The result does not depend
// on the sealed value, so that a user who may not see it cannot verify a guess.
Result<> check_no_plaintext_downgrade(const ConfigAddress& address, Document previous, Document updated,
                                      const Deadline& deadline = {});

// What to do with a plain-text value that was sealed before and cannot be sealed again.
enum class PlaintextPolicy { reject, allow };

// For a document from a user who may see the values of `previous`: seals values again that it contains in plain text,
// whatever else has changed. Returns the new content. Unless `policy` is `allow`, also calls
// check_no_plaintext_downgrade().
Result<std::string> restore_encrypted_values(const Keyring& keyring, const ConfigAddress& address, Document previous,
                                             Document updated, PlaintextPolicy policy, const Deadline& deadline = {});

}  // namespace cc::encryption
