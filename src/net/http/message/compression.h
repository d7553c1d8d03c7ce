// Compression of responses. The ETag does not depend on the encoding, so that a client can use it in If-Match; `Vary:
// Accept-Encoding` keeps caches correct.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "net/http/message/request_response.h"

namespace cc::http {

enum class Coding : unsigned char { identity, gzip, zstd };

// The client's Accept-Encoding.
class AcceptedEncodings {
 public:
  void add(std::string_view field_value);
  // The encoding to use. At the same weight zstd is preferred to gzip.
  Coding best() const;
  // For bodies that are stored as gzip.
  bool takes_gzip() const { return (gzip_ >= 0 ? gzip_ : any_) > 0; }

 private:
  // Weights in thousandths, -1: not named.
  short gzip_ = -1, zstd_ = -1, identity_ = -1, any_ = -1;
};

// Compresses response bodies, with a cache for shared ones: published content is read often, and compressing it takes
// several times as long as responding. Not thread-safe.
class EncodingCache {
 public:
  using Content = std::shared_ptr<const std::string>;  // null: compression saves nothing

  // Adds Vary, and compresses the body if useful: its type is compressible, it has 1 KiB to 1 MiB, and becomes smaller.
  void apply(Response& response, Coding coding);
  // Whether apply() would have to compress a body that takes more than about 0.1 ms.
  bool takes_long(const Response& response, Coding coding) const;
  // The two parts of apply(), so that the cache of another thread can do the first. requires: takes_long().
  Content compress(const Response& response, Coding coding);
  void apply(Response& response, Coding coding, Content content);
  std::size_t remembered() const { return known_.size(); }

 private:
  struct Key {
    const void* bytes;
    std::size_t size;
    Coding coding;
    bool operator==(const Key&) const = default;
  };
  struct Hash {
    std::size_t operator()(const Key& key) const noexcept {
      return std::hash<const void*>{}(key.bytes) ^ (key.size << 2) ^ static_cast<std::size_t>(key.coding);
    }
  };
  struct Encoded {
    std::weak_ptr<const void> of;  // owner of the original; expired: the address may have been reused
    Content content;
  };
  const Content* find(const Response& response, Coding coding) const;
  void remember(const Response& response, Coding coding, Content content);

  std::unordered_map<Key, Encoded, Hash> known_;
  std::size_t size_ = 0;  // total size of all contents in bytes
};

// "" when compression fails.
std::string encode(std::string_view bytes, Coding coding);
// Only for gzip that this program or its build has made; "" for anything else.
std::string decode_gzip(std::string_view bytes);

}  // namespace cc::http
