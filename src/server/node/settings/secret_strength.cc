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
bool is_repetitive(std::string_view secret) {
  constexpr std::size_t kMinDistinctChars = 8;  // one in 25 million strings of 32 random hexadecimal digits has fewer
  if (std::set<char>(secret.begin(), secret.end()).size() < kMinDistinctChars) return true;
  for (std::size_t period = 1; period <= secret.size() / 2; ++period) {
    if (secret.substr(period) == secret.substr(0, secret.size() - period)) return true;
  }
  return false;
}

}  // namespace

bool is_well_known_secret(std::string_view secret) {
  const auto contains_example = [](const std::string& lower) {
    return std::ranges::any_of(
        std::vector<std::string_view>{"changeme", "change-me", "secretkey01234567890123456789", "your-secret",
                                      "example", "default", "thisismycustomsecretkey"},
        [&](std::string_view word) { return lower.contains(word); });
  };
  const auto decoded = from_base64(secret);
  return contains_example(to_ascii_lower(secret)) || (decoded && contains_example(to_ascii_lower(*decoded)));
}

std::optional<LocalizedMessage> find_secret_weakness(std::string_view secret) {
  // 32 random decimal digits have at least 78 bits, and as many hexadecimal digits 100.
  constexpr double kMinEntropyBits = 70;
  if (is_repetitive(secret)) return LocalizedMessage(errors::SecretIsAPattern{});
  if (identity::estimate_entropy_bits(secret) < kMinEntropyBits) return LocalizedMessage(errors::SecretIsGuessable{});
  return {};
}

std::vector<MessageArg> collect_weak_secret_warnings(const Settings& settings) {
  std::vector<MessageArg> warnings;
  if (!settings.is_production()) return warnings;
  for (const auto& [name, secret] : {std::pair("security.jwt_secret", &settings.security.jwt_secret),
                                     std::pair("security.encryption_key", &settings.security.encryption_key),
                                     std::pair("raft.secret", &settings.raft.secret)}) {
    if (const auto reason = find_secret_weakness(*secret); !secret->empty() && reason)
      warnings.emplace_back(errors::WarningWeakSecret{.name = name, .weakness = *reason});
  }
  return warnings;
}

}  // namespace cc::node
