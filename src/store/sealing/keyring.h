// The keys that encrypt the contents of secret configs and drafts wherever they are stored: in the log, the state,
// snapshots, backups and the archive.
//
// A keyring has one or more keys. The newest encrypts; the others decrypt older contents. The keyring is part of the
// state of all nodes, and is itself encrypted ("wrapped") with a key that is derived from the setting
// security.encryption_key. To change that setting, only the keyring is wrapped again; stored contents stay as they are.
//
//   sealed content:  "\xffCCS1"  key id, 4 bytes  nonce, 24 bytes  XChaCha20-Poly1305( length, 4 bytes  MD5 SHA-256
//                    content  zeros up to a multiple of 256 bytes )
//
// The id of a key is derived from the key, so a key that is created after a restore does not get the id of a lost one.
//
// Each content is encrypted with its own key, which XChaCha20 derives from the nonce. The nonce is an HMAC of the
// config's key and the content. So the same content of the same config always has the same encrypted bytes: repeated
// requests are recognized, and an unchanged content makes no new release. Bytes that were sealed for one config cannot
// be opened for another.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/sealed.h"
#include "model/types.h"

namespace cc::sealing {

struct Opened {
  std::string content;
  std::string md5, sha256;  // checksums of the content, lower-case hex
};

// Immutable: shared between threads.
class Keyring {
 public:
  // Creates a keyring with one new key.
  static Keyring create();
  // Returns a copy with an additional key, which encrypts from then on.
  Keyring with_new_key() const;
  // Returns a copy that also decrypts with the keys of `other`. The same key encrypts.
  Keyring with_keys_of(const Keyring& other) const;
  std::size_t size() const { return keys_.size(); }

  // `encryption_keys`: those of the settings; each of them can unwrap the result.
  std::string wrap(std::span<const std::string> encryption_keys) const;
  // invalid_argument, with the names of the settings, if none of the keys fits; corruption if the bytes are damaged.
  static Result<Keyring> unwrap(std::string_view wrapped, std::span<const std::string> encryption_keys);

  // `config`: the key of the config as text.
  std::string seal(std::string_view config, std::string_view content) const;
  // corruption if the bytes were changed, or were encrypted for another config or with an unknown key.
  Result<Opened> open(std::string_view config, std::string_view sealed) const;

  // Encrypts a value for a document (src/store/sealing/sealed_values_in_text.h). `scope`: where it may be used. The
  // result is different each time.
  std::string seal_value(std::string_view scope, std::string_view value) const;
  std::optional<std::string> open_value(std::string_view scope, std::string_view sealed) const;

 private:
  explicit Keyring(std::vector<std::string> keys);
  const std::string* find_key(std::string_view id) const;  // nullptr if it is missing

  std::vector<std::string> keys_;  // 32 bytes each, oldest first
  std::vector<std::string> ids_;   // of keys_, in the same order
};
using KeyringPtr = std::shared_ptr<const Keyring>;

// An id to compare the encryption keys of two nodes, which reveals nothing about the key.
std::string id_of(std::string_view encryption_key);
// Whether this encryption key can unwrap a keyring.
bool can_unwrap(std::string_view wrapped, std::string_view encryption_key);
// The number of encryption keys that can unwrap a keyring.
std::size_t count_wraps(std::string_view wrapped);

// A release with decrypted content, and Release::with_values. A release that is not sealed is returned unchanged; a
// sealed one without a keyring is an error.
Result<ReleasePtr> open_release(const Keyring* keyring, ReleasePtr release);
Result<Draft> open_draft(const Keyring* keyring, Draft draft);

}  // namespace cc::sealing
