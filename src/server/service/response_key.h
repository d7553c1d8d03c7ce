// Identifies a cached response by all of its inputs. See response_cache.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "model/types.h"

namespace cc::service {

// A key has a name and a version. Responses with different names coexist in the cache, while a new version replaces the
// previous one. Strings are length-prefixed, so their contents cannot make different keys collide.
class ResponseCacheKey {
 public:
  ResponseCacheKey() = default;
  // `kind` identifies the function that builds the response, such as "spring file".
  explicit ResponseCacheKey(std::string_view kind);

  // Adds a request parameter that the response depends on.
  ResponseCacheKey& add_parameter(std::string_view parameter);
  // Adds a release as this caller receives it, after Overlay::select_release() and decryption. It may be null.
  ResponseCacheKey& add_release(const Release* release);
  // Adds the name and version of another key.
  ResponseCacheKey& append_key(const ResponseCacheKey& other);
  // Adds a value that changes when the sources change.
  ResponseCacheKey& add_version(std::string_view text);
  ResponseCacheKey& add_version(std::uint64_t number);
  // Marks the response as containing secrets. Only needed for sources that were not passed to add_release().
  ResponseCacheKey& mark_secret();
  // Distinguishes the compressed variants of a response. Replaces the previous value, which is initially 0.
  void set_content_encoding(unsigned char encoding) { request_key_.front() = static_cast<char>(encoding); }

  const std::string& request_key() const { return request_key_; }
  const std::string& version() const { return version_; }
  bool has_secrets() const { return has_secrets_; }
  std::size_t size_bytes() const { return request_key_.size() + version_.size(); }
  bool operator==(const ResponseCacheKey&) const = default;

 private:
  std::string request_key_ = std::string(1, '\0');  // begins with the encoding
  std::string version_;
  bool has_secrets_ = false;
};

}  // namespace cc::service
