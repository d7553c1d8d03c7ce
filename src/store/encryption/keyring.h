// The keys that encrypt secret configs, drafts, access keys and hashes of passwords wherever they are stored: in the
// log, the state, snapshots, backups and the archive (decision 0071).
//
//   security.encryption_key ─wraps─► key ─HMAC─► data key of the voters
//                                        └HMAC─► key of all environments ─HMAC─► data key of one environment
//
// The keyring is part of the state of all nodes. It has one key; after a rotation also the older ones, until the leader
// has encrypted everything again. For each observer it has the data keys of the environments that it serves, encrypted
// with the public key of that observer.
//
//   sealed content:  "\xffCCS1"  key id, 4 bytes  nonce, 24 bytes  XChaCha20-Poly1305( length, 4 bytes  MD5 SHA-256
//                    content  zeros up to a multiple of 256 bytes )
//
// The id of a key is derived from the key, so a key that is created after a restore does not get the id of a lost one.
//
// Each content is encrypted with its own key, which XChaCha20 derives from the nonce. The nonce is an HMAC of the
// place (model/encrypted_content.h) and the content. So the same content of the same config always has the same
// encrypted bytes: repeated requests are recognized, and an unchanged content makes no new release. Bytes that were
// sealed for one config cannot be opened for another.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/encrypted_content.h"
#include "model/types.h"

namespace cc::encryption {

struct DecryptedContent {
  std::string content;
  std::string md5, sha256;  // checksums of the content, lower-case hex
};

// Among the environments of an observer: all, also future ones.
inline constexpr std::string_view kAllEnvironments = "*";

struct ObserverGrant {
  std::string node_id;
  std::string public_key;                 // derive_public_key() its own encryption key
  std::vector<std::string> environments;  // whose data keys it gets
  bool operator==(const ObserverGrant&) const = default;
};

// Immutable: shared between threads. That of an observer is not complete: it only decrypts what the observer serves.
class Keyring {
 public:
  // A keyring without keys, which decrypts nothing.
  Keyring() = default;
  // Creates a keyring with one new key.
  static Keyring generate();
  static constexpr std::size_t kMaxKeys = 100;

  // These return changed copies. requires: has_root_keys()
  Keyring with_new_key() const;                     // it encrypts from then on. requires: size() < kMaxKeys
  Keyring merged_with(const Keyring& other) const;  // the same key encrypts
  Keyring without_old_keys() const;
  Keyring with_observer_grants(std::vector<ObserverGrant> grants) const;

  std::size_t key_count() const { return keys_.size(); }
  const std::string& key_id(std::size_t index) const { return keys_[index].id; }  // oldest first
  std::string latest_key_id() const { return keys_.empty() ? "" : keys_.back().id; }
  bool has_root_keys() const { return !keys_.empty() && !keys_.front().secret.empty(); }
  bool has_retired_keys() const { return has_retired_keys_; }  // without_old_keys() has ever removed one
  const std::vector<ObserverGrant>& observer_grants() const { return observer_grants_; }  // empty unless it is complete
  // Whether it has the data key of this environment.
  bool has_data_key(std::string_view environment) const;
  // Whether it decrypts all that `other` does.
  bool contains_all_keys(const Keyring& other) const;

  // Each of `encryption_keys` can unwrap the result, and each observer its part. Without observers, the same arguments
  // give the same bytes. requires: has_root_keys()
  std::string wrap(std::span<const std::string> encryption_keys) const;
  // The complete keyring. invalid_argument, with the names of the settings, if none of the keys fits; corruption if the
  // bytes are corrupt.
  static Result<Keyring> unwrap(std::string_view wrapped_keyring, std::span<const std::string> encryption_keys);
  // The part for the observer with this encryption key; a keyring without keys if there is none.
  static Keyring unwrap_for_observer(std::string_view wrapped_keyring, std::string_view encryption_key);

  // `encryption_context`: see model/encrypted_content.h. Encrypted values in the content get the latest key, too.
  // Without the data key, the result cannot be decrypted.
  std::string encrypt(std::string_view encryption_context, std::string_view content) const;
  // corruption if the bytes were changed, or were encrypted for another place or with an unknown key.
  // secret_not_served_error() at an observer that lacks the data key.
  Result<DecryptedContent> decrypt(std::string_view encryption_context, std::string_view ciphertext) const;

  // Encrypts a value for a document (src/store/encryption/inline_values.h). `scope`: "environment/application".
  // The result is different each time.
  std::string encrypt_value(std::string_view scope, std::string_view value) const;
  std::optional<std::string> decrypt_value(std::string_view scope, std::string_view ciphertext) const;
  // The same value under the latest key. Equal bytes give equal results, so equal documents stay equal. Nothing if it
  // has that key already, or cannot be decrypted.
  std::optional<std::string> reencrypt_value(std::string_view scope, std::string_view ciphertext) const;

  // The stored bytes of an item with the latest key, in the same length. Nothing if they need no older key.
  Result<std::optional<std::string>> reencrypt(const EncryptedItem& item) const;
  // The id of the key of an encrypted item, or one for each value of a document that it can decrypt.
  std::vector<std::string> required_key_ids(const EncryptedItem& item) const;

 private:
  struct Key {
    std::string id;
    std::string secret;                                         // empty in the keyring of an observer
    std::string all_environments_key;                           // empty in that of an observer that serves only some
    std::map<std::string, std::string, std::less<>> data_keys;  // the others, by environment or kVotersOnlyKeyScope
    bool operator==(const Key&) const = default;

    static Key from_secret(std::string secret);
    std::string data_key(std::string_view encryption_context) const;  // empty if it is missing
  };
  const Key* find_key(std::string_view id) const;  // nullptr if it is missing
  std::string encrypt_value(std::string_view scope, std::string_view value, const std::string& nonce) const;
  std::string encode_observer_keys(const ObserverGrant& observer) const;

  std::vector<Key> keys_;  // oldest first
  std::vector<ObserverGrant> observer_grants_;
  bool has_retired_keys_ = false;
};
using KeyringPtr = std::shared_ptr<const Keyring>;

// In hex. Nodes tell it to each other: to compare their encryption keys, and to encrypt the part of an observer.
std::string derive_public_key(std::string_view encryption_key);
// Whether no other encryption key than this one can unwrap the complete keyring.
bool is_wrapped_only_by(std::string_view wrapped_keyring, std::string_view encryption_key);
// Whether this encryption key can unwrap the complete keyring.
bool can_unwrap_keyring(std::string_view wrapped_keyring, std::string_view encryption_key);

// The error for a secret of an environment that this node does not serve.
Error secret_not_served_error(std::string_view encryption_context);

// A release with decrypted content, and Release::with_column_values. A release that is not sealed is returned
// unchanged; a sealed one without a keyring is an error. If the keyring does not serve its environment, a secret
// content stays is_encrypted(), and so is the content of Release::with_column_values: their readers get
// secret_not_served_error().
Result<ReleasePtr> decrypt_release(const Keyring* keyring, ReleasePtr release);
Result<Draft> decrypt_draft(const Keyring* keyring, Draft draft);

}  // namespace cc::encryption
