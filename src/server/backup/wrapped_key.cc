#include "server/backup/wrapped_key.h"

#include <cstdint>
#include <utility>
#include <vector>

#include <sodium.h>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/text/text.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

constexpr std::size_t kArgonSaltBytes = crypto_pwhash_SALTBYTES, kArgonHashBytes = 32;
constexpr std::size_t kBoxNonceBytes = crypto_secretbox_NONCEBYTES, kBoxMacBytes = crypto_secretbox_MACBYTES;
constexpr std::size_t kWrapHeaderBytes = 3 * sizeof(std::uint32_t) + kArgonSaltBytes + kBoxNonceBytes;

struct ArgonHash {
  std::uint64_t passes = 0, memory_kib = 0;
  std::string salt{}, hash{};

  // A file must not be able to make its reader run for hours, or use up the memory.
  bool has_usual_cost() const { return passes >= 1 && passes <= 10 && memory_kib >= 8 && memory_kib <= 256u << 10; }
};

const unsigned char* sodium_input(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* sodium_output(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

std::string decode_unpadded_base64(std::string_view text) {
  return from_base64(std::string(text) + std::string((4 - text.size() % 4) % 4, '=')).value_or("");
}

// Parses "$argon2id$v=19$m=19456,t=2,p=1$SALT$HASH".
std::optional<ArgonHash> parse_argon_hash(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '$');
  if (!text.starts_with("$argon2id$v=19$") || parts.size() != 6) return std::nullopt;
  const std::vector<std::string_view> cost = split(parts[3], ',');
  if (cost.size() != 3 || !cost[0].starts_with("m=") || !cost[1].starts_with("t=") || cost[2] != "p=1")
    return std::nullopt;
  ArgonHash parsed{.passes = parse_uint(cost[1].substr(2), "passes").value_or(0),
                   .memory_kib = parse_uint(cost[0].substr(2), "memory").value_or(0),
                   .salt = decode_unpadded_base64(parts[4]),
                   .hash = decode_unpadded_base64(parts[5])};
  if (!parsed.has_usual_cost() || parsed.salt.size() != kArgonSaltBytes || parsed.hash.size() != kArgonHashBytes)
    return std::nullopt;
  return parsed;
}

std::string derive_box_key(const ArgonHash& argon) {
  return hmac_sha256(argon.hash, "config-center backup recovery");
}

void append_wrap_number(std::string& out, std::uint64_t number) {
  out.resize(out.size() + sizeof(std::uint32_t));
  put_little_endian(out.data() + out.size() - sizeof(std::uint32_t), static_cast<std::uint32_t>(number));
}

}  // namespace

bool can_wrap_with(std::string_view password_hash) {
  return parse_argon_hash(password_hash).has_value();
}

std::string wrap_key(std::string_view encryption_key, std::span<const std::string> password_hashes) {
  std::string out;
  std::size_t count = 0;
  for (const std::string& password_hash : password_hashes) {
    const std::optional<ArgonHash> argon = parse_argon_hash(password_hash);
    if (!argon) continue;
    const std::string nonce = random_bytes(kBoxNonceBytes), box_key = derive_box_key(*argon);
    std::string box(encryption_key.size() + kBoxMacBytes, '\0');
    crypto_secretbox_easy(sodium_output(box), sodium_input(encryption_key), encryption_key.size(), sodium_input(nonce),
                          sodium_input(box_key));
    append_wrap_number(out, argon->passes);
    append_wrap_number(out, argon->memory_kib);
    out += argon->salt + nonce;
    append_wrap_number(out, box.size());
    out += box;
    if (++count == kMaxRecoverySecrets) break;
  }
  return out;
}

Result<std::optional<std::string>> unwrap_key(std::string_view wrapped_key, std::string_view secret) {
  if (sodium_init() < 0) return fail(Code::internal, "cannot initialise libsodium on this machine");
  const auto take = [&](std::size_t size) {
    const std::string_view bytes = wrapped_key.substr(0, size);
    wrapped_key.remove_prefix(size);
    return bytes;
  };
  const auto take_number = [&] { return get_little_endian<std::uint32_t>(take(sizeof(std::uint32_t))); };
  for (std::size_t count = 0; count < kMaxRecoverySecrets && wrapped_key.size() >= kWrapHeaderBytes; ++count) {
    ArgonHash argon{.passes = take_number(),
                    .memory_kib = take_number(),
                    .salt = std::string(take(kArgonSaltBytes)),
                    .hash = std::string(kArgonHashBytes, '\0')};
    const std::string_view nonce = take(kBoxNonceBytes);
    const std::size_t box_bytes = take_number();
    if (!argon.has_usual_cost() || box_bytes <= kBoxMacBytes || box_bytes > wrapped_key.size()) break;
    const std::string_view box = take(box_bytes);
    if (crypto_pwhash(sodium_output(argon.hash), argon.hash.size(), secret.data(), secret.size(),
                      sodium_input(argon.salt), argon.passes, argon.memory_kib << 10,
                      crypto_pwhash_ALG_ARGON2ID13) != 0)
      return fail(errors::RecoveryOutOfMemory{});
    const std::string box_key = derive_box_key(argon);
    std::string key(box.size() - kBoxMacBytes, '\0');
    if (crypto_secretbox_open_easy(sodium_output(key), sodium_input(box), box.size(), sodium_input(nonce),
                                   sodium_input(box_key)) == 0)
      return std::optional(std::move(key));
  }
  return std::optional<std::string>();
}

}  // namespace cc::backup
