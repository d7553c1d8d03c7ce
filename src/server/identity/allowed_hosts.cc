#include "server/identity/allowed_hosts.h"

#include <algorithm>

#include "base/text/text.h"
#include "server/identity/address.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

// Removes the port, the brackets of an IPv6 address, and the final dot.
std::string_view name_in(std::string_view host) {
  host = trim(host);
  if (host.starts_with('[')) return host.substr(1, host.find(']') - 1);
  if (host.find(':') == host.rfind(':')) host = host.substr(0, host.find(':'));
  if (host.ends_with('.')) host.remove_suffix(1);
  return host;
}

bool ends_with(std::string_view name, std::string_view end) {
  return name.size() > end.size() && equal_ignoring_case(name.substr(name.size() - end.size()), end);
}

bool covers(std::string_view known, std::string_view name) {
  return known == "*" || (known.starts_with('.') ? ends_with(name, known) : equal_ignoring_case(known, name));
}

bool is_host_name(std::string_view name) {
  const auto is_part_of_name = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' ||
           c == '_';
  };
  return name == "*" || (!name.empty() && name != "." && std::ranges::all_of(name, is_part_of_name));
}

}  // namespace

bool is_allowed_host(std::string_view host, const std::vector<std::string>& names) {
  const std::string_view name = name_in(host);
  return !name.contains('.') || is_address(name) || ends_with(name, ".localhost") || ends_with(name, ".local") ||
         ends_with(name, ".internal") || ends_with(name, ".svc") ||
         std::ranges::any_of(names, [&](const std::string& known) { return covers(known, name); });
}

Result<std::vector<std::string>> parse_allowed_hosts(std::string_view list) {
  std::vector<std::string> names;
  if (trim(list).empty()) return names;
  for (const std::string_view each : split(list, ',')) {
    const std::string_view name = trim(each);
    if (!is_host_name(name)) {
      return fail(errors::InvalidAllowedHost{.name = name});
    }
    names.emplace_back(name);
  }
  return names;
}

}  // namespace cc::identity
