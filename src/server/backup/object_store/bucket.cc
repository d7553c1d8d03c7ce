#include "server/backup/object_store/bucket.h"

#include "base/text/text.h"
#include "server/backup/errors.h"

namespace cc::backup {

Result<Endpoint> parse_endpoint(std::string_view url) {
  // The other error quotes the URL, so it must have neither a password nor a signature.
  if (url.find_first_of("?@") != std::string_view::npos) return fail(errors::StoreEndpointHasCredentials{});
  const std::size_t colon = url.find("://");
  const std::string_view scheme = url.substr(0, colon);
  std::string_view rest = colon == std::string_view::npos ? "" : url.substr(colon + 3);
  while (rest.ends_with('/'))
    rest.remove_suffix(1);
  const std::string_view authority = rest.substr(0, rest.find('/'));
  if ((scheme != "http" && scheme != "https") || authority.empty() ||
      rest.find_first_of("# ") != std::string_view::npos) {
    return fail(errors::StoreEndpointInvalid{.endpoint = escape_unprintable(url, 200)});
  }
  return Endpoint{.scheme = std::string(scheme),
                  .authority = std::string(authority),
                  .path = std::string(rest.substr(authority.size()))};
}

Result<BucketPath> parse_bucket_path(std::string_view text) {
  const std::string_view name = text.substr(0, text.find('/'));
  if (name.empty()) return fail(errors::StoreBucketMissing{});
  std::string prefix(text.substr(std::min(name.size() + 1, text.size())));
  while (prefix.ends_with('/'))
    prefix.pop_back();
  if (!prefix.empty()) prefix += '/';
  return BucketPath{.name = std::string(name), .key_prefix = std::move(prefix)};
}

std::string_view strip_bucket_prefix(const BucketPath& bucket, std::string_view object_key) {
  if (!object_key.starts_with(bucket.key_prefix)) return {};
  object_key.remove_prefix(bucket.key_prefix.size());
  return object_key.contains('/') ? std::string_view() : object_key;
}

}  // namespace cc::backup
