#include "store/encryption/keyring.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <sodium.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "model/changes/overlay.h"
#include "store/encryption/errors.h"
#include "store/encryption/inline_values.h"

namespace cc::encryption {
namespace {

constexpr std::size_t kKeyBytes = crypto_aead_xchacha20poly1305_ietf_KEYBYTES;
constexpr std::size_t kNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kTagBytes = crypto_aead_xchacha20poly1305_ietf_ABYTES;
constexpr std::size_t kLengthBytes = sizeof(std::uint32_t);
constexpr std::size_t kHeaderBytes = kEncryptedContentMagic.size() + kLengthBytes + kNonceBytes;
constexpr std::size_t kMd5Bytes = 16, kSha256Bytes = 32, kChecksumBytes = kMd5Bytes + kSha256Bytes;
constexpr std::size_t kPadding = 256;  // because the size of a short secret helps to guess it

constexpr std::size_t kValuePadding = 32;
constexpr std::size_t kValueIdentityBytes = kNonceBytes / 2;

static_assert(kEncryptionKeyIdBytes == kLengthBytes);

const unsigned char* as_uchars(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* as_mutable_uchars(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

std::string encode_length(std::size_t number) {
  std::string bytes(kLengthBytes, '\0');
  put_little_endian(bytes.data(), static_cast<std::uint32_t>(number));
  return bytes;
}

std::string aead_encrypt(std::string_view key, std::string_view nonce, std::string_view encryption_context,
                         std::string_view plain) {
  // Libsodium takes only pointers.
  CHECK(key.size() == kKeyBytes && nonce.size() == kNonceBytes, key.size(), nonce.size());
  std::string ciphertext(plain.size() + kTagBytes, '\0');
  crypto_aead_xchacha20poly1305_ietf_encrypt(as_mutable_uchars(ciphertext), nullptr, as_uchars(plain), plain.size(),
                                             as_uchars(encryption_context), encryption_context.size(), nullptr,
                                             as_uchars(nonce), as_uchars(key));
  return ciphertext;
}

std::optional<std::string> aead_decrypt(std::string_view key, std::string_view nonce,
                                        std::string_view encryption_context, std::string_view ciphertext) {
  if (key.size() != kKeyBytes || nonce.size() != kNonceBytes || ciphertext.size() < kTagBytes) return std::nullopt;
  std::string plain(ciphertext.size() - kTagBytes, '\0');
  if (crypto_aead_xchacha20poly1305_ietf_decrypt(as_mutable_uchars(plain), nullptr, nullptr, as_uchars(ciphertext),
                                                 ciphertext.size(), as_uchars(encryption_context),
                                                 encryption_context.size(), as_uchars(nonce), as_uchars(key)) != 0) {
    return std::nullopt;
  }
  return plain;
}

// The label separates this key from others that are derived from the encryption key.
std::string derive_wrapping_key(std::string_view encryption_key) {
  return hmac_sha256(encryption_key, "config-center keyring");
}

// Returns the part of the context that selects the data key.
std::string_view context_environment(std::string_view encryption_context) {
  return encryption_context.substr(0, encryption_context.find('/'));
}

// Returns the "environment/application" prefix of a config address.
std::string_view context_scope(std::string_view encryption_context) {
  return encryption_context.substr(0, encryption_context.find('/', context_environment(encryption_context).size() + 1));
}

// The result cannot collide with a config address.
std::string value_context(std::string_view scope) {
  return fmt::format("value {}", scope);
}

// Concatenates length-prefixed strings.
std::string encode_list(const std::vector<std::string>& texts) {
  std::string bytes;
  for (const std::string& text : texts)
    bytes += encode_length(text.size()) + text;
  return bytes;
}

// Empty if the bytes are corrupt.
std::vector<std::string> decode_list(std::string_view list) {
  std::vector<std::string> texts;
  while (!list.empty()) {
    if (list.size() < kLengthBytes) return {};
    const std::size_t size = get_little_endian<std::uint32_t>(list);
    if (list.size() - kLengthBytes < size) return {};
    texts.emplace_back(list.substr(kLengthBytes, size));
    list.remove_prefix(kLengthBytes + size);
  }
  return texts;
}

// After the ids of its keys, a wrapped keyring has a list of these.
struct WrappedEntry {
  std::string kind, public_key, bytes;
};
constexpr std::string_view kCompleteWrap = "complete", kObserverWrap = "observer";

std::vector<WrappedEntry> parse_wrapped_entries(std::string_view wrapped_keyring, std::string_view kind) {
  std::vector<WrappedEntry> wraps;
  const std::string_view ids = extract_packed_key_ids(wrapped_keyring);
  if (ids.empty()) return wraps;
  for (const std::string& encoded : decode_list(wrapped_keyring.substr(kKeyringMagic.size() + 1 + ids.size()))) {
    const std::vector<std::string> parts = decode_list(encoded);
    if (parts.size() == 3 && parts[0] == kind)
      wraps.push_back({.kind = parts[0], .public_key = parts[1], .bytes = parts[2]});
  }
  return wraps;
}

// X25519.
struct BoxKeyPair {
  std::string public_key = std::string(crypto_box_PUBLICKEYBYTES, '\0');
  std::string secret_key = std::string(crypto_box_SECRETKEYBYTES, '\0');
};

void init_sodium() {
  static const int chosen = sodium_init();
  static_cast<void>(chosen);
}

BoxKeyPair derive_box_key_pair(std::string_view encryption_key) {
  init_sodium();
  BoxKeyPair pair;
  const std::string seed = hmac_sha256(encryption_key, "config-center key pair");
  crypto_box_seed_keypair(as_mutable_uchars(pair.public_key), as_mutable_uchars(pair.secret_key), as_uchars(seed));
  return pair;
}

// Returns "" if the public key is invalid, which is possible because the observer supplies it.
std::string box_encrypt(std::string_view public_key_in_hex, std::string_view plain) {
  std::string key(crypto_box_PUBLICKEYBYTES, '\0');
  std::string box(plain.size() + crypto_box_SEALBYTES, '\0');
  const bool failed = public_key_in_hex.size() != 2 * key.size() ||
                      sodium_hex2bin(as_mutable_uchars(key), key.size(), public_key_in_hex.data(),
                                     public_key_in_hex.size(), nullptr, nullptr, nullptr) != 0 ||
                      crypto_box_seal(as_mutable_uchars(box), as_uchars(plain), plain.size(), as_uchars(key)) != 0;
  return failed ? "" : box;
}

// Empty if it fails.
std::string box_decrypt(const BoxKeyPair& pair, std::string_view box) {
  if (box.size() < crypto_box_SEALBYTES) return "";
  std::string plain(box.size() - crypto_box_SEALBYTES, '\0');
  const int failed = crypto_box_seal_open(as_mutable_uchars(plain), as_uchars(box), box.size(),
                                          as_uchars(pair.public_key), as_uchars(pair.secret_key));
  return failed != 0 ? "" : plain;
}

std::unexpected<Error> decryption_error(std::string_view config, const LocalizedMessage& reason) {
  return fail(errors::ContentNotDecryptable{.config = config, .why = reason});
}

}  // namespace

std::string derive_public_key(std::string_view encryption_key) {
  return to_hex(derive_box_key_pair(encryption_key).public_key);
}

bool can_unwrap_keyring(std::string_view wrapped_keyring, std::string_view encryption_key) {
  return std::ranges::count(parse_wrapped_entries(wrapped_keyring, kCompleteWrap), derive_public_key(encryption_key),
                            &WrappedEntry::public_key) != 0;
}

bool is_wrapped_only_by(std::string_view wrapped_keyring, std::string_view encryption_key) {
  return can_unwrap_keyring(wrapped_keyring, encryption_key) &&
         parse_wrapped_entries(wrapped_keyring, kCompleteWrap).size() == 1;
}

Error missing_data_key_error(std::string_view encryption_context) {
  return errors::SecretNotServedHere{.name = encryption_context,
                                     .environment = context_environment(encryption_context)};
}

// --- keys ---

Keyring::Key Keyring::Key::from_secret(std::string secret) {
  init_sodium();
  Key key;
  key.id = hmac_sha256(secret, "config-center key id").substr(0, kEncryptionKeyIdBytes);
  key.all_environments_key = hmac_sha256(secret, "config-center environments");
  key.data_keys.emplace(kVotersOnlyKeyScope, hmac_sha256(secret, "config-center voters"));
  key.secret = std::move(secret);
  return key;
}

std::string Keyring::Key::data_key(std::string_view encryption_context) const {
  const std::string_view environment = context_environment(encryption_context);
  if (const auto found = data_keys.find(environment); found != data_keys.end()) return found->second;
  if (environment == kVotersOnlyKeyScope || all_environments_key.empty()) return "";
  return hmac_sha256(all_environments_key, environment);
}

const Keyring::Key* Keyring::find_key(std::string_view id) const {
  const auto found = std::ranges::find(keys_, id, &Key::id);
  return found == keys_.end() ? nullptr : &*found;
}

Keyring Keyring::generate() {
  return Keyring().with_new_key();
}

Keyring Keyring::with_new_key() const {
  Keyring result = *this;
  Key key = Key::from_secret(random_bytes(kKeyBytes));
  while (find_key(key.id) != nullptr)
    key = Key::from_secret(random_bytes(kKeyBytes));
  result.keys_.push_back(std::move(key));
  return result;
}

Keyring Keyring::merged_with(const Keyring& other) const {
  Keyring merged = *this;
  for (const Key& key : other.keys_) {
    if (find_key(key.id) == nullptr) merged.keys_.insert(merged.keys_.end() - std::ssize(keys_), key);
  }
  return merged;
}

Keyring Keyring::without_old_keys() const {
  Keyring latest = *this;
  latest.keys_ = {keys_.back()};
  latest.has_retired_keys_ = has_retired_keys_ || key_count() > 1;
  return latest;
}

Keyring Keyring::with_observer_grants(std::vector<ObserverKeyGrant> grants) const {
  Keyring changed = *this;
  changed.observer_grants_ = std::move(grants);
  return changed;
}

bool Keyring::has_data_key(std::string_view environment) const {
  return has_root_keys() || (!keys_.empty() && !keys_.back().data_key(environment).empty());
}

bool Keyring::contains_all_keys(const Keyring& other) const {
  return std::ranges::all_of(other.keys_, [&](const Key& key) { return std::ranges::count(keys_, key) != 0; });
}

// --- wrapping ---

// A list of: whether keys were retired, and for each key a list of its id, the key of all environments or "", and
// pairs of an environment and its data key.
std::string Keyring::encode_observer_keys(const ObserverKeyGrant& observer) const {
  const bool serves_all = std::ranges::count(observer.environments, kAllEnvironments) != 0;
  std::vector<std::string> part{has_retired_keys_ ? "retired" : ""};
  for (const Key& key : keys_) {
    std::vector<std::string> texts{key.id, serves_all ? key.all_environments_key : ""};
    for (const std::string& environment : observer.environments) {
      if (context_environment(environment) != kVotersOnlyKeyScope)
        texts.insert(texts.end(), {environment, key.data_key(environment)});
    }
    part.push_back(encode_list(texts));
  }
  return encode_list(part);
}

Keyring Keyring::unwrap_for_observer(std::string_view wrapped_keyring, std::string_view encryption_key) {
  const BoxKeyPair pair = derive_box_key_pair(encryption_key);
  Keyring result;
  for (const WrappedEntry& wrap : parse_wrapped_entries(wrapped_keyring, kObserverWrap)) {
    if (wrap.public_key != to_hex(pair.public_key)) continue;
    const std::vector<std::string> part = decode_list(box_decrypt(pair, wrap.bytes));
    // Observers with the same encryption key can decrypt each other's parts.
    for (std::size_t i = 1; i < part.size(); ++i) {
      const std::vector<std::string> texts = decode_list(part[i]);
      if (texts.size() < 2) return {};
      if (result.keys_.size() < i) result.keys_.emplace_back();
      Key& key = result.keys_[i - 1];
      key.id = texts[0];
      if (!texts[1].empty()) key.all_environments_key = texts[1];
      for (std::size_t at = 2; at + 1 < texts.size(); at += 2)
        key.data_keys.emplace(texts[at], texts[at + 1]);
      result.has_retired_keys_ = !part.front().empty();
    }
  }
  return result;
}

// The complete keyring is a list of: whether keys were retired, the list of the keys, and a list for each observer.
std::string Keyring::wrap(std::span<const std::string> encryption_keys) const {
  CHECK(has_root_keys());
  std::string head = std::string(kKeyringMagic) + static_cast<char>(keys_.size());
  std::vector<std::string> secrets, wraps;
  for (const Key& key : keys_) {
    head += key.id;
    secrets.push_back(key.secret);
  }
  std::vector<std::string> complete{has_retired_keys_ ? "retired" : "", encode_list(secrets)};
  for (const ObserverKeyGrant& observer : observer_grants_) {
    complete.push_back(encode_list({observer.node_id, observer.public_key, encode_list(observer.environments)}));
    wraps.push_back(encode_list({std::string(kObserverWrap), observer.public_key,
                                 box_encrypt(observer.public_key, encode_observer_keys(observer))}));
  }
  const std::string plain = encode_list(complete);
  for (const std::string& encryption_key : encryption_keys) {
    const std::string key = derive_wrapping_key(encryption_key);
    const std::string nonce = hmac_sha256(key, plain).substr(0, kNonceBytes);
    wraps.push_back(encode_list({std::string(kCompleteWrap), derive_public_key(encryption_key),
                                 nonce + aead_encrypt(key, nonce, kKeyringMagic, plain)}));
  }
  return head + encode_list(wraps);
}

Result<Keyring> Keyring::unwrap(std::string_view wrapped_keyring, std::span<const std::string> encryption_keys) {
  const std::vector<WrappedEntry> wraps = parse_wrapped_entries(wrapped_keyring, kCompleteWrap);
  if (wraps.empty()) return fail(errors::KeyringCorrupt{});
  for (const std::string& encryption_key : encryption_keys) {
    const auto wrap = std::ranges::find(wraps, derive_public_key(encryption_key), &WrappedEntry::public_key);
    if (wrap == wraps.end()) continue;
    const std::string_view bytes = wrap->bytes;
    if (bytes.size() < kNonceBytes) return fail(errors::KeyringCorrupt{});
    const std::vector<std::string> complete =
        decode_list(aead_decrypt(derive_wrapping_key(encryption_key), bytes.substr(0, kNonceBytes), kKeyringMagic,
                                 bytes.substr(kNonceBytes))
                        .value_or(""));
    if (complete.size() < 2) return fail(errors::KeyringCorrupt{});
    Keyring keyring;
    keyring.has_retired_keys_ = !complete[0].empty();
    for (std::string& secret : decode_list(complete[1]))
      keyring.keys_.push_back(Key::from_secret(std::move(secret)));
    for (const std::string& encoded : std::span(complete).subspan(2)) {
      const std::vector<std::string> texts = decode_list(encoded);
      if (texts.size() != 3) return fail(errors::KeyringCorrupt{});
      keyring.observer_grants_.push_back(
          {.node_id = texts[0], .public_key = texts[1], .environments = decode_list(texts[2])});
    }
    return keyring;
  }
  return fail(errors::WrongEncryptionKey{});
}

// --- contents and values ---

std::string Keyring::encrypt(std::string_view encryption_context, std::string_view content) const {
  const std::string key = keys_.empty() ? "" : keys_.back().data_key(encryption_context);
  if (key.empty()) return std::string(kEncryptedContentMagic);
  const std::optional<std::string> reencrypted = reencrypt_values(*this, context_scope(encryption_context), content);
  if (reencrypted) content = *reencrypted;
  const std::string nonce_key = hmac_sha256(key, "config-center nonce");
  const std::string nonce =
      hmac_sha256(nonce_key, fmt::format("{}:{}{}", encryption_context.size(), encryption_context, content))
          .substr(0, kNonceBytes);
  std::string plain = encode_length(content.size()) + md5(content) + sha256(content);
  plain += content;
  plain.resize((plain.size() + kPadding - 1) / kPadding * kPadding);
  std::string ciphertext(kEncryptedContentMagic);
  ciphertext += keys_.back().id + nonce + aead_encrypt(key, nonce, encryption_context, plain);
  return ciphertext;
}

Result<DecryptedContent> Keyring::decrypt(std::string_view encryption_context, std::string_view ciphertext) const {
  if (!has_data_key(context_environment(encryption_context))) return fail(missing_data_key_error(encryption_context));
  if (!is_encrypted(ciphertext) || ciphertext.size() < kHeaderBytes)
    return decryption_error(encryption_context, errors::CiphertextCorrupt{});
  const Key* key = find_key(ciphertext.substr(kEncryptedContentMagic.size(), kEncryptionKeyIdBytes));
  if (key == nullptr) return decryption_error(encryption_context, errors::CiphertextKeyMissing{});
  const std::string_view nonce = ciphertext.substr(kEncryptedContentMagic.size() + kEncryptionKeyIdBytes, kNonceBytes);
  auto plain =
      aead_decrypt(key->data_key(encryption_context), nonce, encryption_context, ciphertext.substr(kHeaderBytes));
  if (!plain || plain->size() < kLengthBytes + kChecksumBytes)
    return decryption_error(encryption_context, errors::CiphertextChanged{});
  const std::size_t size = get_little_endian<std::uint32_t>(*plain);
  if (size > plain->size() - kLengthBytes - kChecksumBytes)
    return decryption_error(encryption_context, errors::CiphertextCorrupt{});
  DecryptedContent decrypted{.content = {},
                             .md5 = to_hex(std::string_view(*plain).substr(kLengthBytes, kMd5Bytes)),
                             .sha256 = to_hex(std::string_view(*plain).substr(kLengthBytes + kMd5Bytes, kSha256Bytes))};
  plain->erase(0, kLengthBytes + kChecksumBytes);
  plain->resize(size);
  decrypted.content = *std::move(plain);
  return decrypted;
}

std::string Keyring::encrypt_value(std::string_view application_scope, std::string_view value) const {
  return encrypt_value(application_scope, value, random_bytes(kNonceBytes));
}

std::string Keyring::encrypt_value(std::string_view application_scope, std::string_view value,
                                   const std::string& nonce) const {
  if (!has_data_key(context_environment(application_scope))) return "";
  std::string plain = encode_length(value.size()) + std::string(value);
  plain.resize((plain.size() + kValuePadding - 1) / kValuePadding * kValuePadding);
  return keys_.back().id + nonce +
         aead_encrypt(keys_.back().data_key(application_scope), nonce, value_context(application_scope), plain);
}

std::string Keyring::encrypt_value_deterministically(std::string_view application_scope, std::string_view address,
                                                     std::string_view value) const {
  if (!has_data_key(context_environment(application_scope))) return "";
  const std::string nonce_key =
      hmac_sha256(keys_.back().data_key(application_scope), "config-center nonce of a restored value");
  return encrypt_value(application_scope, value,
                       hmac_sha256(nonce_key, fmt::format("{}\n{}", address, value)).substr(0, kNonceBytes));
}

std::optional<std::string> Keyring::decrypt_value(std::string_view application_scope,
                                                  std::string_view ciphertext) const {
  if (ciphertext.size() < kEncryptionKeyIdBytes + kNonceBytes) return std::nullopt;
  const Key* key = find_key(ciphertext.substr(0, kEncryptionKeyIdBytes));
  if (key == nullptr) return std::nullopt;
  auto plain = aead_decrypt(key->data_key(application_scope), ciphertext.substr(kEncryptionKeyIdBytes, kNonceBytes),
                            value_context(application_scope), ciphertext.substr(kEncryptionKeyIdBytes + kNonceBytes));
  if (!plain || plain->size() < kLengthBytes) return std::nullopt;
  const std::size_t size = get_little_endian<std::uint32_t>(*plain);
  if (size > plain->size() - kLengthBytes) return std::nullopt;
  return plain->substr(kLengthBytes, size);
}

std::optional<std::string> Keyring::reencrypt_value(std::string_view application_scope,
                                                    std::string_view ciphertext) const {
  if (ciphertext.starts_with(latest_key_id())) return std::nullopt;
  const auto value = decrypt_value(application_scope, ciphertext);
  if (!value) return std::nullopt;
  const std::string nonce_key = hmac_sha256(keys_.back().data_key(application_scope), "config-center nonce of a value");
  // The second half depends on the value, so not even a forged token of the old key makes two values share a nonce.
  const std::string identity = value_identity(ciphertext);
  const std::string digest = hmac_sha256(nonce_key, fmt::format("{}{}\n{}", identity, application_scope, *value));
  return encrypt_value(application_scope, *value, (identity + digest).substr(0, kNonceBytes));
}

std::string value_identity(std::string_view ciphertext) {
  return std::string(ciphertext.substr(std::min(ciphertext.size(), kEncryptionKeyIdBytes), kValueIdentityBytes));
}

Result<std::optional<std::string>> Keyring::reencrypt(const EncryptedItem& item) const {
  if (!is_encrypted(item.bytes)) return reencrypt_values(*this, context_scope(item.encryption_context), item.bytes);
  const Key* key = find_key(std::string_view(item.bytes).substr(kEncryptedContentMagic.size(), kEncryptionKeyIdBytes));
  if (key == nullptr || key == &keys_.back()) return std::optional<std::string>();
  TRY(const DecryptedContent decrypted, decrypt(item.encryption_context, item.bytes));
  return std::optional(encrypt(item.encryption_context, decrypted.content));
}

std::vector<std::string> Keyring::required_key_ids(const EncryptedItem& item) const {
  if (is_encrypted(item.bytes)) return {item.bytes.substr(kEncryptedContentMagic.size(), kEncryptionKeyIdBytes)};
  return collect_key_ids(*this, context_scope(item.encryption_context), item.bytes);
}

namespace {

Result<DecryptedContent> decrypt_content(const Keyring* keyring, std::string_view config, std::string_view ciphertext) {
  if (keyring == nullptr) return decryption_error(config, errors::CiphertextNoKeyring{});
  return keyring->decrypt(config, ciphertext);
}

std::shared_ptr<Release> with_content(const Release& release, DecryptedContent decrypted) {
  auto copy = std::make_shared<Release>(release);
  copy->content = std::move(decrypted.content);
  copy->size_bytes = copy->content.size();
  copy->md5 = std::move(decrypted.md5);
  copy->sha256 = std::move(decrypted.sha256);
  copy->revealed_copy = nullptr;
  copy->is_revealed = false;
  return copy;
}

ReleasePtr make_revealed_copy(const Release& release, DecryptedContent revealed) {
  auto copy = with_content(release, std::move(revealed));
  copy->overlay = nullptr;
  copy->is_revealed = true;
  copy->etag = fmt::format("\"{}{}\"", release.revision, kRevealedEtagSuffix);
  return copy;
}

// Attaches an undecryptable `revealed_copy`. Without it, authorized callers would silently get "SEALED(…)" as a value.
ReleasePtr withhold_values(const ReleasePtr& release) {
  const std::string& stored = release->content.unchecked_bytes();
  if (is_encrypted(stored) || !has_encrypted_values(stored)) return release;
  auto result = std::make_shared<Release>(*release);
  result->revealed_copy =
      make_revealed_copy(*release, {.content = std::string(kEncryptedContentMagic), .md5 = "", .sha256 = ""});
  return result;
}

Result<ReleasePtr> decrypt_overlay(const Keyring* keyring, const Release& release) {
  std::vector<ReleasePtr> contents;
  for (const ReleasePtr& content : release.overlay->contents()) {
    TRY(contents.emplace_back(), decrypt_release(keyring, content));
  }
  auto decrypted = std::make_shared<Release>(release);
  decrypted->overlay = release.overlay->with_contents(std::move(contents));
  return decrypted;
}

}  // namespace

Result<ReleasePtr> decrypt_release(const Keyring* keyring, ReleasePtr release) {
  if (release && release->overlay) {
    TRY(release, decrypt_overlay(keyring, *release));
  }
  if (release && keyring != nullptr && !keyring->has_data_key(context_environment(release->address_text)))
    return withhold_values(release);
  if (release && is_encrypted(release->content.unchecked_bytes())) {
    TRY(DecryptedContent decrypted,
        decrypt_content(keyring, release->address_text, release->content.unchecked_bytes()));
    release = with_content(*release, std::move(decrypted));
  }
  if (!release || !has_encrypted_values(release->content.unchecked_bytes())) return release;
  const std::string& stored = release->content.unchecked_bytes();
  const Keyring no_keys;
  auto [content, has_undecryptable_values] =
      decrypt_document(keyring != nullptr ? *keyring : no_keys, release->address, release->format, stored);
  auto result = std::make_shared<Release>(*release);
  result->has_undecryptable_values = has_undecryptable_values;
  if (content == stored) return result;
  std::string md5 = md5_hex(content), sha256 = sha256_hex(content);
  result->revealed_copy =
      make_revealed_copy(*result, {.content = std::move(content), .md5 = std::move(md5), .sha256 = std::move(sha256)});
  return result;
}

ReleasePtr decrypt_release_or_mark(const Keyring* keyring, const ReleasePtr& release) {
  const auto mark = [&](std::string_view cause) {
    auto marked = std::make_shared<Release>(*release);
    mark_unloadable(*marked, cause);
    return marked;
  };
  try {
    Result<ReleasePtr> decrypted = decrypt_release(keyring, release);
    return decrypted ? *std::move(decrypted) : mark(decrypted.error().message);
  } catch (const std::bad_alloc&) {
    throw;
  } catch (const std::exception&) {  // Its message could quote the content.
    return mark("its encrypted values cannot be substituted");
  }
}

Result<Draft> decrypt_draft(const Keyring* keyring, Draft draft) {
  if (!is_encrypted(draft.content)) return draft;
  TRY(DecryptedContent decrypted, decrypt_content(keyring, draft.address, draft.content));
  draft.content = std::move(decrypted.content);
  draft.size_bytes = draft.content.size();
  draft.md5 = std::move(decrypted.md5);
  return draft;
}

}  // namespace cc::encryption
