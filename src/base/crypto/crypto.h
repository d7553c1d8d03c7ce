// Hashes, encodings and random data, on top of OpenSSL, libsodium and zlib. The free functions are thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace cc {

std::string md5(std::string_view bytes);  // Returns 16 raw bytes.
std::string md5_hex(std::string_view bytes);
std::string sha256_hex(std::string_view bytes);
std::string sha256(std::string_view bytes);  // Returns 32 raw bytes.
// Computes a hash incrementally. Not thread-safe.
class Digest {
 public:
  ~Digest();
  void update(std::string_view bytes);
  std::string finish();  // Returns the raw digest. Call it only once.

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

std::string hmac_sha256(std::string_view key, std::string_view bytes);  // Returns 32 raw bytes.
std::uint32_t crc32(std::string_view bytes) noexcept;

// A 128-bit SipHash-2-4 under a random per-process key, so an attacker cannot construct collisions. Use it only for
// in-memory maps, and never persist it.
struct Hash128 {
  std::uint64_t high = 0, low = 0;
  bool operator==(const Hash128&) const = default;
  struct Hasher {
    using is_avalanching = void;
    std::size_t operator()(const Hash128& hash) const noexcept { return hash.low; }
  };
};
Hash128 hash128(std::string_view bytes) noexcept;
// Computes SipHash-2-4 with a fixed, public key. The result is stable across machines and versions, so it may be
// persisted, but an attacker can construct collisions.
std::uint64_t hash64(std::string_view bytes) noexcept;
// Computes SipHash-2-4 as a MAC: without `secret`, nobody can compute the result or construct collisions.
std::uint64_t keyed_hash64(std::string_view secret, std::string_view bytes) noexcept;

// The decoders return nullopt for malformed input. Hex is lowercase, and base64url has no padding.
std::string to_hex(std::string_view bytes);
std::string to_base64(std::string_view bytes);
std::optional<std::string> from_base64(std::string_view text);
std::string to_base64url(std::string_view bytes);
std::optional<std::string> from_base64url(std::string_view text);

// Compares without leaking the position of a mismatch through timing. It does leak whether the lengths differ.
bool constant_time_equals(std::string_view a, std::string_view b) noexcept;

// All three use a cryptographically secure generator.
std::string random_bytes(std::size_t count);
std::string random_id();                          // Returns 26 characters that sort by time, like a ULID.
std::string random_password(std::size_t length);  // Uses letters and digits that are easy to tell apart.

}  // namespace cc
