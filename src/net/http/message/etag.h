// Entity tags. The tags of this server are strong and identify the published content in any encoding; the `Vary` header
// keeps caches correct.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cc::http {

std::string format_etag(std::string_view opaque_tag);  // Wraps the tag in double quotes.

struct EtagList {
  struct Tag {
    std::string_view opaque_tag;  // A view into the header value, without the quotes.
    bool weak = false;
  };
  bool is_wildcard = false;  // The header value was "*".
  std::vector<Tag> tags;

  // Uses the weak comparison of RFC 9110, as If-None-Match requires.
  bool matches_weakly(std::string_view opaque_tag) const;
};

// Parses an If-Match or If-None-Match value: `*`, or a list of "tag" and W/"tag". Returns nullopt if it is malformed or
// empty. Strips encoding suffixes, as in "17-zstd", which Apache and Caddy add to the responses they compress and then
// pass back in If-Match.
std::optional<EtagList> parse_etags(std::string_view header_value);

// Returns true if the header matches the current tag, in which case the response should be 304.
bool matches_if_none_match(std::string_view if_none_match, std::string_view opaque_tag);

}  // namespace cc::http
