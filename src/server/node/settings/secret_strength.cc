#include "server/node/settings/secret_strength.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/lower_case.h"
#include "server/identity/password.h"
#include "server/node/settings/errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {
namespace {

// Whether it has few different characters or repeats its beginning.
bool is_a_pattern(std::string_view secret) {
  constexpr std::size_t kFewest = 8;  // one in 25 million strings of 32 random hexadecimal digits has fewer
  if (std::set<char>(secret.begin(), secret.end()).size() < kFewest) return true;
  for (std::size_t period = 1; period <= secret.size() / 2; ++period) {
    if (secret.substr(period) == secret.substr(0, secret.size() - period)) return true;
  }
  return false;
}

}  // namespace

bool is_well_known(std::string_view secret) {
  const auto is_one = [](const std::string& lower) {
    return std::ranges::any_of(
        std::vector<std::string_view>{"changeme", "change-me", "secretkey01234567890123456789", "your-secret",
                                      "example", "default", "thisismycustomsecretkey"},
        [&](std::string_view word) { return lower.contains(word); });
  };
  const auto decoded = from_base64(secret);
  return is_one(lower(secret)) || (decoded && is_one(lower(*decoded)));
}

std::optional<Phrase> weakness_of(std::string_view secret) {
  // 32 random decimal digits have at least 78 bits, and as many hexadecimal digits 100.
  constexpr double kFewBits = 70;
  if (is_a_pattern(secret)) return Phrase(errors::SecretIsAPattern{});
  if (identity::estimated_entropy_bits(secret) < kFewBits) return Phrase(errors::SecretIsGuessable{});
  return {};
}

std::vector<ErrorValue> guessable_secrets(const Settings& settings) {
  std::vector<ErrorValue> all;
  if (!settings.production()) return all;
  for (const auto& [name, secret] : {std::pair("security.jwt_secret", &settings.security.jwt_secret),
                                     std::pair("security.encryption_key", &settings.security.encryption_key),
                                     std::pair("raft.secret", &settings.raft.secret)}) {
    if (const auto why = weakness_of(*secret); !secret->empty() && why)
      all.emplace_back(errors::WarningWeakSecret{.name = name, .weakness = *why});
  }
  return all;
}

}  // namespace cc::node
