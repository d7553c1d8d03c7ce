#include "operations/deploy/files/password_hash.h"

#include <array>
#include <memory>

#include <crypt.h>

#include "base/crypto/crypto.h"

namespace cc::deploy {

std::string deterministic_bcrypt_hash(std::string_view password) {
  constexpr unsigned long kCost = 5;
  const std::string salt = sha256_hex("salt of " + std::string(password));
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  if (::crypt_gensalt_rn("$2b$", kCost, salt.data(), 16, setting.data(), setting.size()) == nullptr) return "";
  const auto data = std::make_unique<crypt_data>();
  const char* hash = ::crypt_rn(std::string(password).c_str(), setting.data(), data.get(), sizeof *data);
  return hash == nullptr ? "" : hash;
}

}  // namespace cc::deploy
