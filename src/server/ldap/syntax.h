// Addresses, distinguished names and filters of LDAP.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::ldap {

struct Server {
  std::string host;
  std::uint16_t port = 0;
  bool use_ldaps = false;  // TLS from the first byte
  std::string url() const;
};
// "ldaps://dc1.example.com, ldap://dc2.example.com:3268". An empty text has none.
Result<std::vector<Server>> parse_servers(std::string_view text);

// One spelling for all that differ in blanks, escapes and the case of ASCII letters. invalid_argument if it is no DN,
// or has control characters.
Result<std::string> normalize_dn(std::string_view dn);
// The name under which teams and users store a group: normalize_dn(), or the name itself if it is no DN.
std::string normalize_group_name(std::string_view name);

// Any bytes as a value in a filter (RFC 4515).
std::string escape_filter_value(std::string_view value);
// Checks only that it can be joined with other filters.
Result<> validate_filter(std::string_view filter);
Result<> validate_attribute(std::string_view attribute);

}  // namespace cc::ldap
