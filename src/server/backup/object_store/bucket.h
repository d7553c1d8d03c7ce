// A location in an object store: its endpoint, and a bucket with a prefix. Internal to src/server/backup.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::backup {

struct Endpoint {
  std::string scheme, authority;  // "https", "host:9000"
  std::string path;               // "" or "/account"

  std::string url() const { return scheme + "://" + authority + path; }
};
// Fails with invalid_argument unless `url` is an http:// or https:// URL.
Result<Endpoint> parse_endpoint(std::string_view url);

struct BucketPath {
  std::string name;
  std::string key_prefix;  // "" or "some/prefix/"
};
// Parses "bucket" or "bucket/some/prefix".
Result<BucketPath> parse_bucket_path(std::string_view text);

// Returns the name after the bucket's prefix, or "" if the key has another prefix or is in a subdirectory.
std::string_view strip_bucket_prefix(const BucketPath& bucket, std::string_view object_key);

}  // namespace cc::backup
