// Hashes, encodings and random data (OpenSSL, libsodium, zlib). Nothing here fails.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace cc {

std::string md5(std::string_view bytes);  // 16 raw bytes
std::string md5_hex(std::string_view bytes);
std::string sha256_hex(std::string_view bytes);
std::string sha256(std::string_view bytes);  // 32 raw bytes
// Hashes data that comes in several pieces.
class Digest {
 public:
  ~Digest();
  void update(std::string_view bytes);
  std::string finish();  // raw bytes; once

 protected:
  explicit Digest(const char* algorithm);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};
class Sha256 final : public Digest {
 public:
  Sha256() : Digest("SHA256") {}
};
class Md5 final : public Digest {
 public:
  Md5() : Digest("MD5") {}
};

std::string hmac_sha256(std::string_view key, std::string_view bytes);  // 32 raw bytes
std::uint32_t crc32(std::string_view bytes) noexcept;

// 128-bit hash with a random key of this process: an attacker cannot construct collisions. For maps in memory only;
// never store it.
struct Hash128 {
  std::uint64_t high = 0, low = 0;
  bool operator==(const Hash128&) const = default;
  struct Hasher {
    using is_avalanching = void;
    std::size_t operator()(const Hash128& hash) const noexcept { return hash.low; }
  };
};
Hash128 hash128(std::string_view bytes) noexcept;
// SipHash-2-4 with a fixed, public key. The same on all machines and in all versions, so it may be stored. Collisions
// can be constructed.
std::uint64_t hash64(std::string_view bytes) noexcept;
// SipHash-2-4 as a message authentication code: without the secret, nobody can compute it or construct collisions.
std::uint64_t keyed_hash64(std::string_view secret, std::string_view bytes) noexcept;

std::string to_hex(std::string_view bytes);
std::string to_base64(std::string_view bytes);
std::optional<std::string> from_base64(std::string_view text);
std::string to_base64url(std::string_view bytes);  // without padding
std::optional<std::string> from_base64url(std::string_view text);

// Takes the same time for any difference.
bool constant_time_equals(std::string_view a, std::string_view b) noexcept;

// Cryptographically secure.
std::string random_bytes(std::size_t count);
std::string random_id();                          // 26 characters, sorts by time; for request ids, key ids, token ids
std::string random_password(std::size_t length);  // letters and digits that are easy to tell apart

}  // namespace cc
