#include "server/identity/password.h"

#include <algorithm>
#include <array>

#include <crypt.h>
#include <sodium.h>
#include <zxcvbn.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

constexpr std::size_t kMinPasswordBytes = 8, kMaxPasswordBytes = 256;

// OWASP's minimum for Argon2id: 19 MiB, two passes. With more, a few logins could fill the memory of a small node.
constexpr unsigned long long kPasses = 2;
constexpr std::size_t kMemoryBytes = 19u << 20;

// The lockout allows a few hundred guesses a day for each address. 2^16 guesses take months.
constexpr double kMinEntropyBits = 16;  // bits
constexpr std::size_t kMaxScoredBytes = 64;

bool is_weak_password(std::string_view password, std::string_view user) {
  const std::string prefix(password.substr(0, kMaxScoredBytes)), name(user);
  std::array<const char*, 6> dictionary{
      "config-center", "configcenter", "nacos", "apollo", name.empty() ? nullptr : name.c_str(), nullptr};
  return ZxcvbnMatch(prefix.c_str(), dictionary.data(), nullptr) < kMinEntropyBits;
}

bool init_sodium() {
  static const bool ready = sodium_init() >= 0;
  return ready;
}

// "$2a$10$", the salt and the hash. Nacos uses the cost 10; each step doubles the time.
bool is_bcrypt(std::string_view hash) {
  constexpr std::string_view kDigits = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  if (hash.size() != 60 || !(hash.starts_with("$2a$") || hash.starts_with("$2b$") || hash.starts_with("$2y$")))
    return false;
  const auto cost = parse_uint(hash.substr(4, 2), "cost").value_or(0);
  return cost >= 4 && cost <= 12 && hash[6] == '$' && hash.find_first_not_of(kDigits, 7) == std::string_view::npos;
}

bool verify_bcrypt(const char* hash, std::string_view password) {
  // bcrypt ignores what follows 72 bytes or a NUL.
  std::array<char, 73> text{};
  if (password.size() >= text.size() || password.contains('\0')) return false;
  std::ranges::copy(password, text.begin());
  crypt_data memory{};
  const char* const computed = crypt_rn(text.data(), hash, &memory, sizeof memory);
  return computed != nullptr && constant_time_equals(computed, hash);
}

}  // namespace

Result<> validate_password_strength(std::string_view password, std::string_view user) {
  if (password.size() < kMinPasswordBytes || password.size() > kMaxPasswordBytes) {
    return fail(errors::PasswordLengthInvalid{});
  }
  if (find_invalid_utf8(password) != std::string_view::npos || password.find('\0') != std::string_view::npos)
    return fail(errors::PasswordNotUtf8{});
  if (is_weak_password(password, user)) {
    return fail(errors::PasswordTooWeak{});
  }
  return {};
}

double estimate_entropy_bits(std::string_view secret) {
  constexpr std::size_t kMaxInputBytes = 100;
  return ZxcvbnMatch(std::string(secret.substr(0, kMaxInputBytes)).c_str(), nullptr, nullptr);
}

Result<std::string> hash_password(std::string_view password) {
  std::array<char, crypto_pwhash_STRBYTES> out{};
  if (!init_sodium() || crypto_pwhash_str_alg(out.data(), password.data(), password.size(), kPasses, kMemoryBytes,
                                              crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return fail(errors::PasswordHashOutOfMemory{});
  }
  return std::string(out.data());
}

Result<> validate_imported_password_hash(std::string_view hash) {
  if (is_bcrypt(hash)) return {};
  return fail(errors::PasswordHashInvalid{});
}

bool verify_password(std::string_view hash, std::string_view password) noexcept {
  std::array<char, crypto_pwhash_STRBYTES> text{};
  if (!init_sodium() || hash.size() >= text.size()) return false;
  // Takes the same time for an unknown user and for a user without a password.
  const bool has_password = hash.starts_with('$');
  const std::string_view effective_hash = has_password ? hash : kDummyPasswordHash;
  effective_hash.copy(text.data(), effective_hash.size());
  if (is_bcrypt(hash)) return verify_bcrypt(text.data(), password);
  const bool matches = crypto_pwhash_str_verify(text.data(), password.data(), password.size()) == 0;
  return matches && has_password;
}

}  // namespace cc::identity
