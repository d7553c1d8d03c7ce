// The keys that encrypt secret configs, drafts, access keys and password hashes wherever they are stored: in the log,
// the state, snapshots, backups and the archive (decision 0071).
//
//   security.encryption_key ─wraps─► root key ─HMAC─► voters-only data key
//                                             └HMAC─► all-environments key ─HMAC─► per-environment data key
//
// The wrapped keyring is part of the replicated state. It normally has one root key. After a rotation it also keeps the
// older ones until the leader has re-encrypted everything. For each observer, it holds the data keys of the
// environments that the observer serves, encrypted to the observer's public key (libsodium's crypto_box_seal).
//
//   ciphertext = "\xffCCS1" key_id[4] nonce[24] XChaCha20-Poly1305(plaintext)
//   plaintext  = length[4] md5[16] sha256[32] content, zero-padded to a multiple of 256 bytes
//
// A key's ID is derived from the key itself, so a key created after a restore does not reuse the ID of a lost one.
//
// Encryption is deterministic, so that retried requests are recognized and unchanged content creates no new release.
// The nonce is an HMAC of the encryption context (model/encrypted_content.h) and the content. This is safe because a
// nonce, and the subkey that XChaCha20 derives from it, repeats only for an identical message. The context is also
// authenticated, so one config's ciphertext cannot be decrypted as another's.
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
  std::string md5, sha256;  // Checksums of `content`, in lowercase hex.
};

// In ObserverKeyGrant::environments, this stands for all environments, including future ones.
inline constexpr std::string_view kAllEnvironments = "*";

// Gives an observer the data keys of some environments.
struct ObserverKeyGrant {
  std::string node_id;
  std::string public_key;  // The result of derive_public_key() for the observer's own encryption key.
  std::vector<std::string> environments;
  bool operator==(const ObserverKeyGrant&) const = default;
};

// Immutable, and safe to share between threads. An observer's keyring has no root keys, and can decrypt only the
// environments that the observer serves.
class Keyring {
 public:
  // Creates an empty keyring, which decrypts nothing.
  Keyring() = default;
  // Creates a keyring with one new key.
  static Keyring generate();
  static constexpr std::size_t kMaxKeys = 100;

  // These four return modified copies. The latest key is the one that encrypts new data.
  // REQUIRES: has_root_keys()
  Keyring with_new_key() const;                     // Adds a new latest key. REQUIRES: key_count() < kMaxKeys
  Keyring merged_with(const Keyring& other) const;  // Adds the missing keys from `other` as older keys.
  Keyring without_old_keys() const;                 // Retires all keys but the latest.
  Keyring with_observer_grants(std::vector<ObserverKeyGrant> grants) const;

  std::size_t key_count() const { return keys_.size(); }
  const std::string& key_id(std::size_t index) const { return keys_[index].id; }  // 0 is the oldest key.
  std::string latest_key_id() const { return keys_.empty() ? "" : keys_.back().id; }
  bool has_root_keys() const { return !keys_.empty() && !keys_.front().secret.empty(); }
  // Returns true if without_old_keys() has ever removed a key from this keyring.
  bool has_retired_keys() const { return has_retired_keys_; }
  const std::vector<ObserverKeyGrant>& observer_grants() const { return observer_grants_; }  // Empty on observers.
  bool has_data_key(std::string_view environment) const;
  // Returns true if this keyring has every key of `other`, and so decrypts everything that `other` does.
  bool contains_all_keys(const Keyring& other) const;

  // Serializes and encrypts the keyring. Any of `encryption_keys` can unwrap all of it, and each observer can unwrap
  // its own data keys. The output is deterministic unless there are observer grants.
  // REQUIRES: has_root_keys()
  std::string wrap(std::span<const std::string> encryption_keys) const;
  // Inverts wrap(). Fails with invalid_argument, naming the relevant settings, if none of `encryption_keys` matches,
  // and with corruption if the bytes are corrupt.
  static Result<Keyring> unwrap(std::string_view wrapped_keyring, std::span<const std::string> encryption_keys);
  // Returns the data keys granted to the observer that has `encryption_key`, or an empty keyring if there are none.
  static Keyring unwrap_for_observer(std::string_view wrapped_keyring, std::string_view encryption_key);

  // Encrypts `content` with the latest key, after moving any inline values in it to that key too. If the data key for
  // `encryption_context` is missing, this does not fail, but returns a stub that cannot be decrypted.
  std::string encrypt(std::string_view encryption_context, std::string_view content) const;
  // Fails with corruption if the ciphertext was modified, belongs to another context, or needs an unknown key. Fails
  // with missing_data_key_error() on an observer that lacks the data key.
  Result<DecryptedContent> decrypt(std::string_view encryption_context, std::string_view ciphertext) const;

  // Encrypts an inline value (inline_values.h) with a random nonce. `application_scope` is "environment/application".
  // Returns raw bytes, or "" if the data key is missing.
  std::string encrypt_value(std::string_view application_scope, std::string_view value) const;
  // Like encrypt_value(), but equal values of the config at `address` get equal ciphertexts, on every node.
  std::string encrypt_value_deterministically(std::string_view application_scope, std::string_view address,
                                              std::string_view value) const;
  // Inverts encrypt_value(). Returns nullopt on any failure.
  std::optional<std::string> decrypt_value(std::string_view application_scope, std::string_view ciphertext) const;
  // Re-encrypts a value with the latest key. This is deterministic, so identical documents stay identical. Returns
  // nullopt if the value already uses that key or cannot be decrypted.
  std::optional<std::string> reencrypt_value(std::string_view application_scope, std::string_view ciphertext) const;

  // Returns the item's bytes re-encrypted with the latest key, which preserves their length. Returns nullopt if they
  // use none of this keyring's older keys.
  Result<std::optional<std::string>> reencrypt(const EncryptedItem& item) const;
  // Returns the key ID of an encrypted item or, for a plaintext document, of each inline value that can be decrypted.
  std::vector<std::string> required_key_ids(const EncryptedItem& item) const;

 private:
  struct Key {
    std::string id;
    std::string secret;                // The root key. Empty on observers.
    std::string all_environments_key;  // Empty on observers that serve only some environments.
    // The data keys that are not derived on demand, by environment name or kVotersOnlyKeyScope.
    std::map<std::string, std::string, std::less<>> data_keys;
    bool operator==(const Key&) const = default;

    static Key from_secret(std::string secret);
    std::string data_key(std::string_view encryption_context) const;  // Returns "" if it is unavailable.
  };
  const Key* find_key(std::string_view id) const;  // Returns null if `id` is unknown.
  std::string encrypt_value(std::string_view application_scope, std::string_view value, const std::string& nonce) const;
  std::string encode_observer_keys(const ObserverKeyGrant& observer) const;

  std::vector<Key> keys_;  // Oldest first.
  std::vector<ObserverKeyGrant> observer_grants_;
  bool has_retired_keys_ = false;
};
using KeyringPtr = std::shared_ptr<const Keyring>;

// Returns an X25519 public key in hex. Nodes exchange these to compare their encryption keys without revealing them,
// and to encrypt data keys for observers.
std::string derive_public_key(std::string_view encryption_key);
// Returns true if `encryption_key`, and no other key, can unwrap the root keys.
bool is_wrapped_only_by(std::string_view wrapped_keyring, std::string_view encryption_key);
// Returns true if the root keys are wrapped for `encryption_key`. Compares public keys only, and decrypts nothing.
bool can_unwrap_keyring(std::string_view wrapped_keyring, std::string_view encryption_key);

// Returns the permission_denied error for a secret in an environment that this node does not serve.
Error missing_data_key_error(std::string_view encryption_context);

// Returns `release` with its content and overlay decrypted, and with `revealed_copy` set if it has inline values.
// A null or unencrypted release is returned unchanged. `keyring` may be null, in which case encrypted content fails
// with corruption.
//
// A missing data key for the release's environment is not an error here. Secret content and the content of
// `revealed_copy` then still satisfy is_encrypted(), and whoever reads them gets missing_data_key_error().
Result<ReleasePtr> decrypt_release(const Keyring* keyring, ReleasePtr release);
// Like decrypt_release(), but a failure only marks this release as unloadable. REQUIRES: `release` is not null.
ReleasePtr decrypt_release_or_mark(const Keyring* keyring, const ReleasePtr& release);
// Decrypts a secret draft, but not its inline values. Fails like Keyring::decrypt(), or if it needs a null `keyring`.
Result<Draft> decrypt_draft(const Keyring* keyring, Draft draft);

}  // namespace cc::encryption
