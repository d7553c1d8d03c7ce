// Identifies an answer by everything that it is made from: see response_cache.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "model/types.h"

namespace cc::service {

// The name tells apart answers that are needed at the same time; the version tells those that follow each other.
// Different sequences of calls give different keys, whatever the texts contain.
class ResponseCacheKey {
 public:
  ResponseCacheKey() = default;
  // `kind`: names the function that makes the answer, such as "spring file".
  explicit ResponseCacheKey(std::string_view kind);

  // A part of the request that the answer depends on.
  ResponseCacheKey& add_parameter(std::string_view parameter);
  // A source as this caller gets it: after gray releases were applied, and values were decrypted. May be null.
  ResponseCacheKey& add_source(const Release* release);
  // All parts of another key.
  ResponseCacheKey& add_sources(const ResponseCacheKey& sources);
  // Something that changes with the sources.
  ResponseCacheKey& add_version(std::string_view text);
  ResponseCacheKey& add_version(std::uint64_t number);
  // For secret sources that were not given to add_source().
  ResponseCacheKey& mark_secret();
  // Tells the compressed forms of an answer apart. Replaces an earlier value; the first is 0.
  void set_encoding(unsigned char encoding) { name_.front() = static_cast<char>(encoding); }

  const std::string& name() const { return name_; }
  const std::string& version() const { return version_; }
  bool has_secrets() const { return has_secrets_; }
  std::size_t size_bytes() const { return name_.size() + version_.size(); }
  bool operator==(const ResponseCacheKey&) const = default;

 private:
  std::string name_ = std::string(1, '\0');  // begins with the encoding
  std::string version_;
  bool has_secrets_ = false;
};

}  // namespace cc::service
