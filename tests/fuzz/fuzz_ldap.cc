// Names of groups, and what people enter as their name.
#include <cstdint>
#include <string>

#include "cost_limit.h"
#include "require.h"
#include "server/ldap/syntax.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  using cc::fuzz::require;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto dn = cc::ldap::normalize_dn(text)) require(!dn->contains('\n'), "a DN is one line");
  const std::string value = cc::ldap::escape_filter_value(text);
  require(value.find_first_of(std::string("*()\0", 4)) == std::string::npos, "a value cannot change its filter");
  require(cc::ldap::validate_filter("(uid=" + value + ")").has_value(), "a value gives one filter");
  static_cast<void>(cc::ldap::parse_servers(text));
  return 0;
}
