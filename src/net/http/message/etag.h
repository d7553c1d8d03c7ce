// Entity tags. The tags of this server are strong and identify the published content in any encoding; the `Vary` header
// keeps caches correct.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cc::http {

std::string format_etag(std::string_view opaque_tag);  // 17 → "17", including the quotes

struct EtagList {
  struct Tag {
    std::string_view opaque_tag;  // without quotes; points into the header's value
    bool weak = false;
  };
  bool is_wildcard = false;  // *
  std::vector<Tag> tags;

  // Weak comparison, as for If-None-Match.
  bool matches_weakly(std::string_view opaque_tag) const;
};

// The value of If-Match or If-None-Match: `*`, or a list of "tag" and W/"tag". Returns nullopt if it is malformed or
// empty. Apache and Caddy append the encoding to the tags of responses that they compress ("17-zstd"), and forward such
// tags in If-Match: it is removed here.
std::optional<EtagList> parse_etags(std::string_view header_value);

// Whether If-None-Match contains the current tag: respond with 304.
bool matches_if_none_match(std::string_view if_none_match, std::string_view opaque_tag);

}  // namespace cc::http
