// Removes secrets from the output of a command before it is reported.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "agent/config_set.h"

namespace cc::agent {

// Replaces each secret, and each fragment of it of four or more characters, with "***". It ignores the case of ASCII
// letters, and also reads the text with up to two levels of JSON, backslash, URL and XML escapes removed. A shorter
// secret is replaced unless it continues a word or a number.
class SecretRedactor {
 public:
  void add(std::string_view secret);
  // Adds the decrypted values of `config`, and all of its content if it is secret.
  void add(const FetchedConfig& config);

  [[nodiscard]] std::string redact(std::string_view text) const;

 private:
  std::set<std::string, std::less<>> fragments_;
  std::set<std::string, std::less<>> short_secrets_;
};

}  // namespace cc::agent
