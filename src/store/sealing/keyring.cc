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

static_assert(kKeyIdSize == kNumber);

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
  if (key.size() != kKey || nonce.size() != kNonce || sealed.size() < kTag) return std::nullopt;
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

// The part of a place that selects the data key.
std::string_view environment_of(std::string_view place) {
  return place.substr(0, place.find('/'));
}

// "environment/application" of the key of a config.
std::string_view scope_of_place(std::string_view place) {
  return place.substr(0, place.find('/', environment_of(place).size() + 1));
}

// Differs from the keys of all configs.
std::string value_place(std::string_view scope) {
  return fmt::format("value {}", scope);
}

// Each text after its size.
std::string list_of(const std::vector<std::string>& texts) {
  std::string bytes;
  for (const std::string& text : texts)
    bytes += number_text(text.size()) + text;
  return bytes;
}

// Empty if the bytes are damaged.
std::vector<std::string> texts_in(std::string_view list) {
  std::vector<std::string> texts;
  while (!list.empty()) {
    if (list.size() < kNumber) return {};
    const std::size_t size = get_little_endian<std::uint32_t>(list);
    if (list.size() - kNumber < size) return {};
    texts.emplace_back(list.substr(kNumber, size));
    list.remove_prefix(kNumber + size);
  }
  return texts;
}

// After the ids of its keys, a wrapped keyring has a list of these.
struct Wrap {
  std::string kind, public_key, bytes;
};
constexpr std::string_view kCompleteWrap = "complete", kObserverWrap = "observer";

std::vector<Wrap> wraps_in(std::string_view wrapped, std::string_view kind) {
  std::vector<Wrap> wraps;
  const std::string_view ids = key_ids_in(wrapped);
  if (ids.empty()) return wraps;
  for (const std::string& each : texts_in(wrapped.substr(kKeyringMagic.size() + 1 + ids.size()))) {
    const std::vector<std::string> parts = texts_in(each);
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

void use_fastest_code() {
  static const int chosen = sodium_init();
  static_cast<void>(chosen);
}

BoxKeyPair box_key_pair_of(std::string_view encryption_key) {
  use_fastest_code();
  BoxKeyPair pair;
  const std::string seed = hmac_sha256(encryption_key, "config-center key pair");
  crypto_box_seed_keypair(out(pair.public_key), out(pair.secret_key), in(seed));
  return pair;
}

// Empty if that is no valid public key: an observer can claim any.
std::string encrypt_for(std::string_view public_key_in_hex, std::string_view plain) {
  std::string key(crypto_box_PUBLICKEYBYTES, '\0');
  std::string box(plain.size() + crypto_box_SEALBYTES, '\0');
  const bool failed = public_key_in_hex.size() != 2 * key.size() ||
                      sodium_hex2bin(out(key), key.size(), public_key_in_hex.data(), public_key_in_hex.size(), nullptr,
                                     nullptr, nullptr) != 0 ||
                      crypto_box_seal(out(box), in(plain), plain.size(), in(key)) != 0;
  return failed ? "" : box;
}

// Empty if it fails.
std::string decrypt_with(const BoxKeyPair& pair, std::string_view box) {
  if (box.size() < crypto_box_SEALBYTES) return "";
  std::string plain(box.size() - crypto_box_SEALBYTES, '\0');
  const int failed = crypto_box_seal_open(out(plain), in(box), box.size(), in(pair.public_key), in(pair.secret_key));
  return failed != 0 ? "" : plain;
}

std::unexpected<Error> cannot_be_opened(std::string_view config, const Phrase& why) {
  return fail(errors::ContentNotDecryptable{.config = config, .why = why});
}

}  // namespace

std::string public_key_of(std::string_view encryption_key) {
  return to_hex(box_key_pair_of(encryption_key).public_key);
}

bool can_unwrap(std::string_view wrapped, std::string_view encryption_key) {
  return std::ranges::count(wraps_in(wrapped, kCompleteWrap), public_key_of(encryption_key), &Wrap::public_key) != 0;
}

bool is_wrapped_only_by(std::string_view wrapped, std::string_view encryption_key) {
  return can_unwrap(wrapped, encryption_key) && wraps_in(wrapped, kCompleteWrap).size() == 1;
}

Error not_served(std::string_view place) {
  return errors::SecretNotServedHere{.name = place, .environment = environment_of(place)};
}

// --- keys ---

Keyring::Key Keyring::Key::from(std::string secret) {
  use_fastest_code();
  Key key;
  key.id = hmac_sha256(secret, "config-center key id").substr(0, kKeyIdSize);
  key.of_all_environments = hmac_sha256(secret, "config-center environments");
  key.data_keys.emplace(kVotersOnly, hmac_sha256(secret, "config-center voters"));
  key.secret = std::move(secret);
  return key;
}

std::string Keyring::Key::data_key(std::string_view place) const {
  const std::string_view environment = environment_of(place);
  if (const auto found = data_keys.find(environment); found != data_keys.end()) return found->second;
  if (environment == kVotersOnly || of_all_environments.empty()) return "";
  return hmac_sha256(of_all_environments, environment);
}

const Keyring::Key* Keyring::find_key(std::string_view id) const {
  const auto found = std::ranges::find(keys_, id, &Key::id);
  return found == keys_.end() ? nullptr : &*found;
}

Keyring Keyring::create() {
  return Keyring().with_new_key();
}

Keyring Keyring::with_new_key() const {
  Keyring more = *this;
  Key key = Key::from(random_bytes(kKey));
  while (find_key(key.id) != nullptr)
    key = Key::from(random_bytes(kKey));
  more.keys_.push_back(std::move(key));
  return more;
}

Keyring Keyring::with_keys_of(const Keyring& other) const {
  Keyring both = *this;
  for (const Key& key : other.keys_) {
    if (find_key(key.id) == nullptr) both.keys_.insert(both.keys_.end() - std::ssize(keys_), key);
  }
  return both;
}

Keyring Keyring::without_old_keys() const {
  Keyring newest = *this;
  newest.keys_ = {keys_.back()};
  newest.has_retired_ = has_retired_ || size() > 1;
  return newest;
}

Keyring Keyring::with_observers(std::vector<Observer> observers) const {
  Keyring changed = *this;
  changed.observers_ = std::move(observers);
  return changed;
}

bool Keyring::serves(std::string_view environment) const {
  return is_complete() || (!keys_.empty() && !keys_.back().data_key(environment).empty());
}

bool Keyring::includes(const Keyring& other) const {
  return std::ranges::all_of(other.keys_, [&](const Key& key) { return std::ranges::count(keys_, key) != 0; });
}

// --- wrapping ---

// A list of: whether keys were retired, and for each key a list of its id, the key of all environments or "", and
// pairs of an environment and its data key.
std::string Keyring::part_for(const Observer& observer) const {
  const bool serves_all = std::ranges::count(observer.environments, kAllEnvironments) != 0;
  std::vector<std::string> part{has_retired_ ? "retired" : ""};
  for (const Key& key : keys_) {
    std::vector<std::string> texts{key.id, serves_all ? key.of_all_environments : ""};
    for (const std::string& environment : observer.environments) {
      if (environment_of(environment) != kVotersOnly)
        texts.insert(texts.end(), {environment, key.data_key(environment)});
    }
    part.push_back(list_of(texts));
  }
  return list_of(part);
}

Keyring Keyring::unwrap_part(std::string_view wrapped, std::string_view encryption_key) {
  const BoxKeyPair pair = box_key_pair_of(encryption_key);
  Keyring own;
  for (const Wrap& wrap : wraps_in(wrapped, kObserverWrap)) {
    if (wrap.public_key != to_hex(pair.public_key)) continue;
    const std::vector<std::string> part = texts_in(decrypt_with(pair, wrap.bytes));
    // Observers with the same encryption key can decrypt each other's parts.
    for (std::size_t i = 1; i < part.size(); ++i) {
      const std::vector<std::string> texts = texts_in(part[i]);
      if (texts.size() < 2) return {};
      if (own.keys_.size() < i) own.keys_.emplace_back();
      Key& key = own.keys_[i - 1];
      key.id = texts[0];
      if (!texts[1].empty()) key.of_all_environments = texts[1];
      for (std::size_t at = 2; at + 1 < texts.size(); at += 2)
        key.data_keys.emplace(texts[at], texts[at + 1]);
      own.has_retired_ = !part.front().empty();
    }
  }
  return own;
}

// The complete keyring is a list of: whether keys were retired, the list of the keys, and a list for each observer.
std::string Keyring::wrap(std::span<const std::string> encryption_keys) const {
  CHECK(is_complete());
  std::string head = std::string(kKeyringMagic) + static_cast<char>(keys_.size());
  std::vector<std::string> secrets, wraps;
  for (const Key& key : keys_) {
    head += key.id;
    secrets.push_back(key.secret);
  }
  std::vector<std::string> complete{has_retired_ ? "retired" : "", list_of(secrets)};
  for (const Observer& observer : observers_) {
    complete.push_back(list_of({observer.node, observer.public_key, list_of(observer.environments)}));
    wraps.push_back(list_of(
        {std::string(kObserverWrap), observer.public_key, encrypt_for(observer.public_key, part_for(observer))}));
  }
  const std::string plain = list_of(complete);
  for (const std::string& encryption_key : encryption_keys) {
    const std::string key = wrapping_key(encryption_key);
    const std::string nonce = hmac_sha256(key, plain).substr(0, kNonce);
    wraps.push_back(list_of({std::string(kCompleteWrap), public_key_of(encryption_key),
                             nonce + encrypt(key, nonce, kKeyringMagic, plain)}));
  }
  return head + list_of(wraps);
}

Result<Keyring> Keyring::unwrap(std::string_view wrapped, std::span<const std::string> encryption_keys) {
  const std::vector<Wrap> wraps = wraps_in(wrapped, kCompleteWrap);
  if (wraps.empty()) return fail(errors::KeyringDamaged{});
  for (const std::string& encryption_key : encryption_keys) {
    const auto wrap = std::ranges::find(wraps, public_key_of(encryption_key), &Wrap::public_key);
    if (wrap == wraps.end()) continue;
    const std::string_view bytes = wrap->bytes;
    if (bytes.size() < kNonce) return fail(errors::KeyringDamaged{});
    const std::vector<std::string> complete =
        texts_in(decrypt(wrapping_key(encryption_key), bytes.substr(0, kNonce), kKeyringMagic, bytes.substr(kNonce))
                     .value_or(""));
    if (complete.size() < 2) return fail(errors::KeyringDamaged{});
    Keyring keyring;
    keyring.has_retired_ = !complete[0].empty();
    for (std::string& secret : texts_in(complete[1]))
      keyring.keys_.push_back(Key::from(std::move(secret)));
    for (const std::string& each : std::span(complete).subspan(2)) {
      const std::vector<std::string> texts = texts_in(each);
      if (texts.size() != 3) return fail(errors::KeyringDamaged{});
      keyring.observers_.push_back({.node = texts[0], .public_key = texts[1], .environments = texts_in(texts[2])});
    }
    return keyring;
  }
  return fail(errors::WrongEncryptionKey{});
}

// --- contents and values ---

std::string Keyring::seal(std::string_view place, std::string_view content) const {
  const std::string key = keys_.empty() ? "" : keys_.back().data_key(place);
  if (key.empty()) return std::string(kSealedMagic);
  const std::optional<std::string> renewed = renew_values(*this, scope_of_place(place), content);
  if (renewed) content = *renewed;
  const std::string nonce_key = hmac_sha256(key, "config-center nonce");
  const std::string nonce =
      hmac_sha256(nonce_key, fmt::format("{}:{}{}", place.size(), place, content)).substr(0, kNonce);
  std::string plain = number_text(content.size()) + md5(content) + sha256(content);
  plain += content;
  plain.resize((plain.size() + kPadding - 1) / kPadding * kPadding);
  std::string sealed(kSealedMagic);
  sealed += keys_.back().id + nonce + encrypt(key, nonce, place, plain);
  return sealed;
}

Result<Opened> Keyring::open(std::string_view place, std::string_view sealed) const {
  if (!serves(environment_of(place))) return fail(not_served(place));
  if (!is_sealed(sealed) || sealed.size() < kHead) return cannot_be_opened(place, errors::CiphertextDamaged{});
  const Key* key = find_key(sealed.substr(kSealedMagic.size(), kKeyIdSize));
  if (key == nullptr) return cannot_be_opened(place, errors::CiphertextKeyMissing{});
  const std::string_view nonce = sealed.substr(kSealedMagic.size() + kKeyIdSize, kNonce);
  auto plain = decrypt(key->data_key(place), nonce, place, sealed.substr(kHead));
  if (!plain || plain->size() < kNumber + kSums) return cannot_be_opened(place, errors::CiphertextChanged{});
  const std::size_t size = get_little_endian<std::uint32_t>(*plain);
  if (size > plain->size() - kNumber - kSums) return cannot_be_opened(place, errors::CiphertextDamaged{});
  Opened opened{.content = {},
                .md5 = to_hex(std::string_view(*plain).substr(kNumber, kMd5)),
                .sha256 = to_hex(std::string_view(*plain).substr(kNumber + kMd5, kSha256))};
  plain->erase(0, kNumber + kSums);
  plain->resize(size);
  opened.content = *std::move(plain);
  return opened;
}

std::string Keyring::seal_value(std::string_view scope, std::string_view value) const {
  return seal_value(scope, value, random_bytes(kNonce));
}

std::string Keyring::seal_value(std::string_view scope, std::string_view value, const std::string& nonce) const {
  if (!serves(environment_of(scope))) return "";
  std::string plain = number_text(value.size()) + std::string(value);
  plain.resize((plain.size() + kValuePadding - 1) / kValuePadding * kValuePadding);
  return keys_.back().id + nonce + encrypt(keys_.back().data_key(scope), nonce, value_place(scope), plain);
}

std::optional<std::string> Keyring::open_value(std::string_view scope, std::string_view sealed) const {
  if (sealed.size() < kKeyIdSize + kNonce) return std::nullopt;
  const Key* key = find_key(sealed.substr(0, kKeyIdSize));
  if (key == nullptr) return std::nullopt;
  auto plain = decrypt(key->data_key(scope), sealed.substr(kKeyIdSize, kNonce), value_place(scope),
                       sealed.substr(kKeyIdSize + kNonce));
  if (!plain || plain->size() < kNumber) return std::nullopt;
  const std::size_t size = get_little_endian<std::uint32_t>(*plain);
  if (size > plain->size() - kNumber) return std::nullopt;
  return plain->substr(kNumber, size);
}

std::optional<std::string> Keyring::renew_value(std::string_view scope, std::string_view sealed) const {
  if (sealed.starts_with(newest_id())) return std::nullopt;
  const auto value = open_value(scope, sealed);
  if (!value) return std::nullopt;
  const std::string nonce_key = hmac_sha256(keys_.back().data_key(scope), "config-center nonce of a value");
  return seal_value(scope, *value, hmac_sha256(nonce_key, sealed).substr(0, kNonce));
}

Result<std::optional<std::string>> Keyring::renew(const EncryptedItem& item) const {
  if (!is_sealed(item.bytes)) return renew_values(*this, scope_of_place(item.place), item.bytes);
  const Key* key = find_key(std::string_view(item.bytes).substr(kSealedMagic.size(), kKeyIdSize));
  if (key == nullptr || key == &keys_.back()) return std::optional<std::string>();
  TRY(const Opened opened, open(item.place, item.bytes));
  return std::optional(seal(item.place, opened.content));
}

std::vector<std::string> Keyring::ids_needed_by(const EncryptedItem& item) const {
  if (is_sealed(item.bytes)) return {item.bytes.substr(kSealedMagic.size(), kKeyIdSize)};
  return key_ids_of_values(*this, scope_of_place(item.place), item.bytes);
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

// Without a copy for them, callers who may see the values would get SEALED(…) as their text.
ReleasePtr withheld(const ReleasePtr& release) {
  const std::string& stored = release->content.unguarded();
  if (is_sealed(stored) || !has_sealed_values(stored)) return release;
  auto values = std::make_shared<Release>(
      *with_content(*release, {.content = std::string(kSealedMagic), .md5 = "", .sha256 = ""}));
  values->gray = nullptr;
  values->shows_values = true;
  values->etag = fmt::format("\"{}{}\"", release->revision, kTagOfValues);
  auto whole = std::make_shared<Release>(*release);
  whole->with_values = std::move(values);
  return whole;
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
  if (release && keyring != nullptr && !keyring->serves(environment_of(release->key_text))) return withheld(release);
  if (release && is_sealed(release->content.unguarded())) {
    TRY(Opened opened, open(keyring, release->key_text, release->content.unguarded()));
    release = with_content(*release, std::move(opened));
  }
  if (!release || keyring == nullptr || !has_sealed_values(release->content.unguarded())) return release;
  std::string content = open_values(*keyring, release->key, release->format, release->content.unguarded());
  if (content == release->content.unguarded()) return release;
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
