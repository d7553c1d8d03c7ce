#include "server/ldap/syntax.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <ldap.h>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "server/ldap/errors.h"

namespace cc::ldap {
namespace {

bool is_control(char c) {
  return static_cast<unsigned char>(c) < ' ' || c == '\x7f';
}

bool is_name_character(char c) {
  return (to_ascii_lower(c) >= 'a' && to_ascii_lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '-';
}

Result<Server> parse_server(std::string_view url) {
  const bool ldaps = url.starts_with("ldaps://");
  if (!ldaps && !url.starts_with("ldap://")) return fail(errors::LdapUrlInvalid{.url = url});
  std::string address(url.substr(url.find("://") + 3));
  if (address.ends_with('/')) address.pop_back();
  if (!address.contains(':') || address.ends_with(']')) address += ldaps ? ":636" : ":389";
  const auto parsed = parse_host_and_port(address);
  const auto is_host_char = [](char c) { return is_name_character(c) || c == '.' || c == '_' || c == ':'; };
  if (!parsed || parsed->host.empty() || parsed->port == 0 || !std::ranges::all_of(parsed->host, is_host_char))
    return fail(errors::LdapUrlInvalid{.url = url});
  return Server{.host = parsed->host, .port = parsed->port, .use_ldaps = ldaps};
}

}  // namespace

std::string Server::url() const {
  return (use_ldaps ? "ldaps://" : "ldap://") + format_host_and_port(host, port);
}

Result<std::vector<Server>> parse_servers(std::string_view text) {
  std::vector<Server> servers;
  if (trim(text).empty()) return servers;
  for (const std::string_view url : split(text, ',')) {
    TRY(Server server, parse_server(trim(url)));
    servers.push_back(std::move(server));
  }
  return servers;
}

Result<std::string> normalize_dn(std::string_view dn) {
  char* buffer = nullptr;
  if (!dn.contains('=') || std::ranges::any_of(dn, is_control) ||
      ldap_dn_normalize(std::string(dn).c_str(), LDAP_DN_FORMAT_LDAP, &buffer,
                        LDAP_DN_FORMAT_LDAPV3 | LDAP_DN_PRETTY) != LDAP_SUCCESS ||
      buffer == nullptr) {
    return fail(errors::LdapDnInvalid{.dn = dn});
  }
  const std::unique_ptr<char, decltype(&ldap_memfree)> owned(buffer, ldap_memfree);
  std::string normalized(buffer);
  // An escape can stand for any byte.
  if (std::ranges::any_of(normalized, is_control) || find_invalid_utf8(normalized) != std::string_view::npos)
    return fail(errors::LdapDnInvalid{.dn = dn});
  // Servers differ in how they fold non-ASCII letters, and two groups must never get the same name.
  std::ranges::transform(normalized, normalized.begin(), [](char c) { return to_ascii_lower(c); });
  return normalized;
}

std::string normalize_group_name(std::string_view name) {
  if (!name.contains('=')) return std::string(name);
  return normalize_dn(name).value_or(std::string(name));
}

std::string escape_filter_value(std::string_view value) {
  constexpr std::string_view kSpecial = "*()\\";
  std::string escaped;
  for (const char c : value) {
    const unsigned byte = static_cast<unsigned char>(c);
    if (byte <= ' ' || byte >= 0x7f || kSpecial.contains(c)) {
      escaped += fmt::format("\\{:02x}", byte);
    } else {
      escaped += c;
    }
  }
  return escaped;
}

Result<> validate_filter(std::string_view filter) {
  int depth = 0;
  for (std::size_t i = 0; i < filter.size(); ++i) {
    if (filter[i] == '(') ++depth;
    if (filter[i] == ')') --depth;
    if (depth <= 0 && i + 1 < filter.size()) return fail(errors::LdapFilterInvalid{.filter = filter});
  }
  if (depth != 0 || !filter.contains('=') || !filter.starts_with('('))
    return fail(errors::LdapFilterInvalid{.filter = filter});
  return {};
}

Result<> validate_attribute_name(std::string_view attribute) {
  if (!attribute.empty() && std::ranges::all_of(attribute, is_name_character)) return {};
  return fail(errors::LdapAttributeInvalid{.attribute = attribute});
}

}  // namespace cc::ldap
