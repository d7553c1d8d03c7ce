#include "base/crypto/crypto.h"

#include <array>
#include <chrono>
#include <limits>
#include <memory>

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <sodium.h>
#include <zlib.h>

#include "base/check.h"
#include "base/little_endian.h"

namespace cc {
namespace {

using DigestContext = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;
using MacContext = std::unique_ptr<EVP_MAC_CTX, decltype(&EVP_MAC_CTX_free)>;

// Fetching an algorithm and creating a context costs as much as hashing a small document, so both are kept.
const EVP_MD* sha256_algorithm() {
  static EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  return algorithm;
}

std::string compute_digest(const EVP_MD* algorithm, std::string_view bytes) {
  thread_local const DigestContext context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned length = 0;
  EVP_DigestInit_ex2(context.get(), algorithm, nullptr);
  EVP_DigestUpdate(context.get(), bytes.data(), bytes.size());
  EVP_DigestFinal_ex(context.get(), out.data(), &length);
  return {reinterpret_cast<const char*>(out.data()), length};
}

// An HMAC with an empty key. Copying it is several times as fast as fetching its algorithms again.
const EVP_MAC_CTX* hmac_sha256_prototype() {
  static const EVP_MAC_CTX* const prototype = [] {
    EVP_MAC_CTX* const context = EVP_MAC_CTX_new(EVP_MAC_fetch(nullptr, "HMAC", nullptr));
    std::string digest = "SHA256";
    const std::array parameters{OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest.data(), 0),
                                OSSL_PARAM_construct_end()};
    const unsigned char no_key = 0;
    CHECK(context != nullptr && EVP_MAC_init(context, &no_key, 0, parameters.data()) == 1);
    return context;
  }();
  return prototype;
}

std::string encode_base64(std::string_view bytes, int variant) {
  std::string out(sodium_base64_encoded_len(bytes.size(), variant), '\0');
  sodium_bin2base64(out.data(), out.size(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                    variant);
  out.pop_back();  // the terminating zero
  return out;
}

std::optional<std::string> decode_base64(std::string_view text, int variant) {
  std::string out(text.size(), '\0');
  std::size_t length = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(out.data()), out.size(), text.data(), text.size(), nullptr,
                        &length, nullptr, variant) != 0) {
    return std::nullopt;
  }
  out.resize(length);
  return out;
}

}  // namespace

std::string md5(std::string_view bytes) {
  static EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "MD5", nullptr);
  return compute_digest(algorithm, bytes);
}
std::string md5_hex(std::string_view bytes) {
  return to_hex(md5(bytes));
}
std::string sha256(std::string_view bytes) {
  return compute_digest(sha256_algorithm(), bytes);
}
std::string sha256_hex(std::string_view bytes) {
  return to_hex(sha256(bytes));
}

struct Digest::Impl {
  DigestContext context{EVP_MD_CTX_new(), &EVP_MD_CTX_free};
};

Digest::Digest(const char* algorithm) : impl_(std::make_unique<Impl>()) {
  EVP_DigestInit_ex2(impl_->context.get(), EVP_get_digestbyname(algorithm), nullptr);
}
Digest::~Digest() = default;

void Digest::update(std::string_view bytes) {
  EVP_DigestUpdate(impl_->context.get(), bytes.data(), bytes.size());
}
std::string Digest::finish() {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned length = 0;
  EVP_DigestFinal_ex(impl_->context.get(), out.data(), &length);
  return {reinterpret_cast<const char*>(out.data()), length};
}

std::string hmac_sha256(std::string_view key, std::string_view bytes) {
  const MacContext context(EVP_MAC_CTX_dup(hmac_sha256_prototype()), &EVP_MAC_CTX_free);
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  std::size_t length = 0;
  // With a null pointer, the context keeps the key of the prototype, which is the empty one.
  CHECK(context &&
        EVP_MAC_init(context.get(), reinterpret_cast<const unsigned char*>(key.data()), key.size(), nullptr) == 1 &&
        EVP_MAC_update(context.get(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()) == 1 &&
        EVP_MAC_final(context.get(), out.data(), &length, out.size()) == 1);
  return {reinterpret_cast<const char*>(out.data()), length};
}

std::uint32_t crc32(std::string_view bytes) noexcept {
  return static_cast<std::uint32_t>(::crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

Hash128 hash128(std::string_view bytes) noexcept {
  static const std::string key = random_bytes(crypto_shorthash_siphashx24_KEYBYTES);
  Hash128 hash;
  static_assert(sizeof hash == crypto_shorthash_siphashx24_BYTES);
  crypto_shorthash_siphashx24(reinterpret_cast<unsigned char*>(&hash),
                              reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                              reinterpret_cast<const unsigned char*>(key.data()));
  return hash;
}

namespace {

using SipKey = std::array<unsigned char, crypto_shorthash_KEYBYTES>;

std::uint64_t siphash(const SipKey& key, std::string_view bytes) noexcept {
  std::array<char, crypto_shorthash_BYTES> hash{};
  crypto_shorthash(reinterpret_cast<unsigned char*>(hash.data()), reinterpret_cast<const unsigned char*>(bytes.data()),
                   bytes.size(), key.data());
  return get_little_endian<std::uint64_t>({hash.data(), hash.size()});
}

}  // namespace

std::uint64_t hash64(std::string_view bytes) noexcept {
  return siphash({}, bytes);
}

std::uint64_t keyed_hash64(std::string_view secret, std::string_view bytes) noexcept {
  SipKey key;
  crypto_generichash(key.data(), key.size(), reinterpret_cast<const unsigned char*>(secret.data()), secret.size(),
                     nullptr, 0);
  return siphash(key, bytes);
}

std::string to_hex(std::string_view bytes) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string out(bytes.size() * 2, '\0');
  char* cursor = out.data();
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    *cursor++ = kHex[byte >> 4];
    *cursor++ = kHex[byte & 15];
  }
  return out;
}

std::string to_base64(std::string_view bytes) {
  // Consul's protocol encodes each content that is read, and OpenSSL is several times as fast as libsodium.
  CHECK(bytes.size() <= std::numeric_limits<int>::max() / 2, bytes.size());
  std::string out((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()), reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return out;
}
std::optional<std::string> from_base64(std::string_view text) {
  return decode_base64(text, sodium_base64_VARIANT_ORIGINAL);
}
std::string to_base64url(std::string_view bytes) {
  return encode_base64(bytes, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}
std::optional<std::string> from_base64url(std::string_view text) {
  return decode_base64(text, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

bool constant_time_equals(std::string_view a, std::string_view b) noexcept {
  return a.size() == b.size() && sodium_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string random_bytes(std::size_t count) {
  static const int ready = sodium_init();
  static_cast<void>(ready);
  std::string out(count, '\0');
  randombytes_buf(out.data(), out.size());
  return out;
}

std::string random_id() {
  // Like a ULID: 48 bits of time, 80 random bits, in Crockford's base 32.
  constexpr std::string_view kDigits = "0123456789abcdefghjkmnpqrstvwxyz";
  const auto time = static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
          .count());
  std::string out(26, '0');
  for (std::size_t i = 0; i < 10; ++i)
    out[9 - i] = kDigits[(time >> (5 * i)) & 31];
  const std::string random = random_bytes(16);
  for (std::size_t i = 0; i < 16; ++i)
    out[10 + i] = kDigits[static_cast<unsigned char>(random[i]) & 31];
  return out;
}

std::string random_password(std::size_t length) {
  constexpr std::string_view kLetters = "abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";
  random_bytes(0);  // initialises libsodium
  std::string out;
  for (std::size_t i = 0; i < length; ++i) {
    out.push_back(kLetters[randombytes_uniform(static_cast<std::uint32_t>(kLetters.size()))]);
  }
  return out;
}

}  // namespace cc
