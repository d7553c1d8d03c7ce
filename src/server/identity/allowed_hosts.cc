#include "server/identity/allowed_hosts.h"

#include <algorithm>

#include "base/system/ip_address.h"
#include "base/text/text.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

// Removes the port, the brackets of an IPv6 address, and the final dot.
std::string_view extract_host_name(std::string_view host) {
  host = trim(host);
  if (host.starts_with('[')) return host.substr(1, host.find(']') - 1);
  if (host.find(':') == host.rfind(':')) host = host.substr(0, host.find(':'));
  if (host.ends_with('.')) host.remove_suffix(1);
  return host;
}

bool has_domain_suffix(std::string_view name, std::string_view suffix) {
  return name.size() > suffix.size() && equals_ignore_case(name.substr(name.size() - suffix.size()), suffix);
}

bool matches_host_pattern(std::string_view pattern, std::string_view name) {
  return pattern == "*" ||
         (pattern.starts_with('.') ? has_domain_suffix(name, pattern) : equals_ignore_case(pattern, name));
}

bool is_host_name(std::string_view name) {
  const auto is_name_char = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' ||
           c == '_';
  };
  return name == "*" || (!name.empty() && name != "." && std::ranges::all_of(name, is_name_char));
}

}  // namespace

bool is_allowed_host(std::string_view host, const std::vector<std::string>& allowed_hosts) {
  const std::string_view name = extract_host_name(host);
  return !name.contains('.') || parse_ip(name) || has_domain_suffix(name, ".localhost") ||
         has_domain_suffix(name, ".local") || has_domain_suffix(name, ".internal") || has_domain_suffix(name, ".svc") ||
         std::ranges::any_of(allowed_hosts,
                             [&](const std::string& pattern) { return matches_host_pattern(pattern, name); });
}

Result<std::vector<std::string>> parse_allowed_hosts(std::string_view list) {
  std::vector<std::string> names;
  if (trim(list).empty()) return names;
  for (const std::string_view item : split(list, ',')) {
    const std::string_view name = trim(item);
    if (!is_host_name(name)) {
      return fail(errors::InvalidAllowedHost{.name = name});
    }
    names.emplace_back(name);
  }
  return names;
}

}  // namespace cc::identity
