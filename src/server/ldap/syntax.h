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
// Parses a possibly empty list such as "ldaps://dc1.example.com, ldap://dc2.example.com:3268".
Result<std::vector<Server>> parse_servers(std::string_view text);

// Normalizes whitespace, escapes and ASCII case. Fails with invalid_argument if `dn` is malformed or has control
// characters.
Result<std::string> normalize_dn(std::string_view dn);
// Returns the name under which a group is stored: its normalized DN, or `name` itself if that is not a DN.
std::string normalize_group_name(std::string_view name);

// Escapes arbitrary bytes for use in a filter (RFC 4515).
std::string escape_filter_value(std::string_view value);
// Checks only that it can be joined with other filters.
Result<> validate_filter(std::string_view filter);
Result<> validate_attribute_name(std::string_view attribute);

}  // namespace cc::ldap
