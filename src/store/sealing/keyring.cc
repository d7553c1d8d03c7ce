#include "store/sealing/keyring.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <sodium.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "model/gray.h"
#include "store/sealing/errors.h"
#include "store/sealing/sealed_values_in_text.h"

namespace cc::sealing {
namespace {

constexpr std::size_t kKey = crypto_aead_xchacha20poly1305_ietf_KEYBYTES;
constexpr std::size_t kNonce = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kTag = crypto_aead_xchacha20poly1305_ietf_ABYTES;
constexpr std::size_t kNumber = sizeof(std::uint32_t);
constexpr std::size_t kHead = kSealedMagic.size() + kNumber + kNonce;
constexpr std::size_t kMd5 = 16, kSha256 = 32, kSums = kMd5 + kSha256;
constexpr std::size_t kPadding = 256;  // because the size of a short secret helps to guess it

constexpr std::size_t kValuePadding = 32;

constexpr std::string_view kRingMagic = "CCKR1";
constexpr std::size_t kWrapId = 16;

const unsigned char* in(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* out(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

std::string number_text(std::size_t number) {
  std::string bytes(kNumber, '\0');
  put_little_endian(bytes.data(), static_cast<std::uint32_t>(number));
  return bytes;
}

std::string encrypt(std::string_view key, std::string_view nonce, std::string_view place, std::string_view plain) {
  CHECK(key.size() == kKey && nonce.size() == kNonce, key.size(), nonce.size());  // libsodium takes only pointers
  std::string sealed(plain.size() + kTag, '\0');
  crypto_aead_xchacha20poly1305_ietf_encrypt(out(sealed), nullptr, in(plain), plain.size(), in(place), place.size(),
                                             nullptr, in(nonce), in(key));
  return sealed;
}

std::optional<std::string> decrypt(std::string_view key, std::string_view nonce, std::string_view place,
                                   std::string_view sealed) {
  CHECK(key.size() == kKey && nonce.size() == kNonce, key.size(), nonce.size());
  if (sealed.size() < kTag) return std::nullopt;
  std::string plain(sealed.size() - kTag, '\0');
  if (crypto_aead_xchacha20poly1305_ietf_decrypt(out(plain), nullptr, nullptr, in(sealed), sealed.size(), in(place),
                                                 place.size(), in(nonce), in(key)) != 0) {
    return std::nullopt;
  }
  return plain;
}

// The label separates this key from others that are derived from the encryption key.
std::string wrapping_key(std::string_view encryption_key) {
  return hmac_sha256(encryption_key, "config-center keyring");
}

std::string content_key_id(std::string_view key) {
  return hmac_sha256(key, "config-center key id").substr(0, kNumber);
}

// Differs from the keys of all configs.
std::string value_place(std::string_view scope) {
  return fmt::format("value {}", scope);
}

// A keyring, encrypted with one encryption key.
struct Wrap {
  std::string_view id, nonce, sealed;
};

// Returns nothing if the bytes are not a wrapped keyring.
std::optional<std::vector<Wrap>> wraps_in(std::string_view wrapped) {
  if (!wrapped.starts_with(kRingMagic)) return std::nullopt;
  wrapped.remove_prefix(kRingMagic.size());
  std::vector<Wrap> wraps;
  while (!wrapped.empty()) {
    constexpr std::size_t kFixed = kWrapId + kNonce + kNumber;
    if (wrapped.size() < kFixed) return std::nullopt;
    const std::size_t size = get_little_endian<std::uint32_t>(wrapped.substr(kWrapId + kNonce));
    if (wrapped.size() - kFixed < size) return std::nullopt;
    wraps.push_back({.id = wrapped.substr(0, kWrapId),
                     .nonce = wrapped.substr(kWrapId, kNonce),
                     .sealed = wrapped.substr(kFixed, size)});
    wrapped.remove_prefix(kFixed + size);
  }
  return wraps;
}

std::unexpected<Error> cannot_be_opened(std::string_view config, const Phrase& why) {
  return fail(errors::ContentNotDecryptable{.config = config, .why = why});
}

}  // namespace

std::string id_of(std::string_view encryption_key) {
  return hmac_sha256(encryption_key, "config-center keyring id").substr(0, kWrapId);
}

Keyring::Keyring(std::vector<std::string> keys) : keys_(std::move(keys)) {
  CHECK(!keys_.empty());
  static const int chosen = sodium_init();  // the fastest code for this processor
  static_cast<void>(chosen);
  ids_.reserve(keys_.size());
  for (const std::string& key : keys_)
    ids_.push_back(content_key_id(key));
}

const std::string* Keyring::find_key(std::string_view id) const {
  for (std::size_t i = 0; i < ids_.size(); ++i) {
    if (ids_[i] == id) return &keys_[i];
  }
  return nullptr;
}

Keyring Keyring::create() {
  return Keyring({random_bytes(kKey)});
}

Keyring Keyring::with_new_key() const {
  std::vector<std::string> keys = keys_;
  keys.push_back(random_bytes(kKey));
  while (find_key(content_key_id(keys.back())) != nullptr)
    keys.back() = random_bytes(kKey);
  return Keyring(std::move(keys));
}

Keyring Keyring::with_keys_of(const Keyring& other) const {
  std::vector<std::string> keys;
  for (const std::string& key : other.keys_) {
    if (std::ranges::find(keys_, key) == keys_.end()) keys.push_back(key);
  }
  keys.insert(keys.end(), keys_.begin(), keys_.end());
  return Keyring(std::move(keys));
}

std::string Keyring::wrap(std::span<const std::string> encryption_keys) const {
  std::string plain;
  for (const std::string& key : keys_)
    plain += key;
  std::string wrapped(kRingMagic);
  for (const std::string& encryption_key : encryption_keys) {
    const std::string key = wrapping_key(encryption_key);
    const std::string nonce = hmac_sha256(key, plain).substr(0, kNonce);
    const std::string sealed = encrypt(key, nonce, kRingMagic, plain);
    wrapped += id_of(encryption_key) + nonce + number_text(sealed.size()) + sealed;
  }
  return wrapped;
}

Result<Keyring> Keyring::unwrap(std::string_view wrapped, std::span<const std::string> encryption_keys) {
  const auto wraps = wraps_in(wrapped);
  if (!wraps) return fail(errors::KeyringDamaged{});
  for (const std::string& encryption_key : encryption_keys) {
    const std::string id = id_of(encryption_key);
    const auto wrap = std::ranges::find(*wraps, std::string_view(id), &Wrap::id);
    if (wrap == wraps->end()) continue;
    const auto plain = decrypt(wrapping_key(encryption_key), wrap->nonce, kRingMagic, wrap->sealed);
    if (!plain || plain->empty() || plain->size() % kKey != 0) return fail(errors::KeyringDamaged{});
    std::vector<std::string> keys;
    for (std::size_t at = 0; at < plain->size(); at += kKey)
      keys.push_back(plain->substr(at, kKey));
    return Keyring(std::move(keys));
  }
  return fail(errors::WrongEncryptionKey{});
}

std::string Keyring::seal(std::string_view config, std::string_view content) const {
  const std::string& key = keys_.back();
  const std::string nonce_key = hmac_sha256(key, "config-center nonce");
  const std::string nonce =
      hmac_sha256(nonce_key, fmt::format("{}:{}{}", config.size(), config, content)).substr(0, kNonce);
  std::string plain = number_text(content.size()) + md5(content) + sha256(content);
  plain += content;
  plain.resize((plain.size() + kPadding - 1) / kPadding * kPadding);
  std::string sealed(kSealedMagic);
  sealed += ids_.back() + nonce + encrypt(key, nonce, config, plain);
  return sealed;
}

Result<Opened> Keyring::open(std::string_view config, std::string_view sealed) const {
  if (!is_sealed(sealed) || sealed.size() < kHead) return cannot_be_opened(config, errors::CiphertextDamaged{});
  const std::string* key = find_key(sealed.substr(kSealedMagic.size(), kNumber));
  if (key == nullptr) return cannot_be_opened(config, errors::CiphertextKeyMissing{});
  const std::string_view nonce = sealed.substr(kSealedMagic.size() + kNumber, kNonce);
  auto plain = decrypt(*key, nonce, config, sealed.substr(kHead));
  if (!plain || plain->size() < kNumber + kSums) return cannot_be_opened(config, errors::CiphertextChanged{});
  const std::size_t size = get_little_endian<std::uint32_t>(*plain);
  if (size > plain->size() - kNumber - kSums) return cannot_be_opened(config, errors::CiphertextDamaged{});
  Opened opened{.content = {},
                .md5 = to_hex(std::string_view(*plain).substr(kNumber, kMd5)),
                .sha256 = to_hex(std::string_view(*plain).substr(kNumber + kMd5, kSha256))};
  plain->erase(0, kNumber + kSums);
  plain->resize(size);
  opened.content = *std::move(plain);
  return opened;
}

std::string Keyring::seal_value(std::string_view scope, std::string_view value) const {
  const std::string nonce = random_bytes(kNonce);
  std::string plain = number_text(value.size()) + std::string(value);
  plain.resize((plain.size() + kValuePadding - 1) / kValuePadding * kValuePadding);
  return ids_.back() + nonce + encrypt(keys_.back(), nonce, value_place(scope), plain);
}

std::optional<std::string> Keyring::open_value(std::string_view scope, std::string_view sealed) const {
  if (sealed.size() < kNumber + kNonce) return std::nullopt;
  const std::string* key = find_key(sealed.substr(0, kNumber));
  if (key == nullptr) return std::nullopt;
  auto plain = decrypt(*key, sealed.substr(kNumber, kNonce), value_place(scope), sealed.substr(kNumber + kNonce));
  if (!plain || plain->size() < kNumber) return std::nullopt;
  const std::size_t size = get_little_endian<std::uint32_t>(*plain);
  if (size > plain->size() - kNumber) return std::nullopt;
  return plain->substr(kNumber, size);
}

bool can_unwrap(std::string_view wrapped, std::string_view encryption_key) {
  const auto wraps = wraps_in(wrapped);
  const std::string id = id_of(encryption_key);
  return wraps && std::ranges::find(*wraps, std::string_view(id), &Wrap::id) != wraps->end();
}

std::size_t count_wraps(std::string_view wrapped) {
  const auto wraps = wraps_in(wrapped);
  return wraps ? wraps->size() : 0;
}

namespace {

Result<Opened> open(const Keyring* keyring, std::string_view config, std::string_view sealed) {
  if (keyring == nullptr) return cannot_be_opened(config, errors::CiphertextNoKeyring{});
  return keyring->open(config, sealed);
}

ReleasePtr with_content(const Release& release, Opened opened) {
  auto made = std::make_shared<Release>(release);
  made->content = std::move(opened.content);
  made->size = made->content.size();
  made->md5 = std::move(opened.md5);
  made->sha256 = std::move(opened.sha256);
  made->with_values = nullptr;
  made->shows_values = false;
  return made;
}

Result<ReleasePtr> open_gray_releases(const Keyring* keyring, const Release& release) {
  std::vector<ReleasePtr> contents;
  for (const ReleasePtr& content : release.gray->contents()) {
    TRY(contents.emplace_back(), open_release(keyring, content));
  }
  auto opened = std::make_shared<Release>(release);
  opened->gray = release.gray->with_contents(std::move(contents));
  return opened;
}

}  // namespace

Result<ReleasePtr> open_release(const Keyring* keyring, ReleasePtr release) {
  if (release && release->gray) {
    TRY(release, open_gray_releases(keyring, *release));
  }
  if (release && is_sealed(release->content)) {
    TRY(Opened opened, open(keyring, release->key_text, release->content));
    release = with_content(*release, std::move(opened));
  }
  if (!release || keyring == nullptr || !has_sealed_values(release->content)) return release;
  std::string content = open_values(*keyring, release->key, release->format, release->content);
  if (content == release->content) return release;
  std::string md5 = md5_hex(content), sha256 = sha256_hex(content);
  auto whole = std::make_shared<Release>(*release);
  auto opened = std::make_shared<Release>(
      *with_content(*release, {.content = std::move(content), .md5 = std::move(md5), .sha256 = std::move(sha256)}));
  opened->gray = nullptr;
  opened->shows_values = true;
  opened->etag = fmt::format("\"{}{}\"", release->revision, kTagOfValues);
  whole->with_values = std::move(opened);
  return whole;
}

Result<Draft> open_draft(const Keyring* keyring, Draft draft) {
  if (!is_sealed(draft.content)) return draft;
  TRY(Opened opened, open(keyring, draft.key, draft.content));
  draft.content = std::move(opened.content);
  draft.size = draft.content.size();
  draft.md5 = std::move(opened.md5);
  return draft;
}

}  // namespace cc::sealing
