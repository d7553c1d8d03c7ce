#include "net/http/proxy/forwarded_headers.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <vector>

#include "base/text/text.h"
#include "net/http/errors.h"

namespace cc::http {
namespace {

// Parses "10.0.0.7", "10.0.0.7:4711", "fd00::7", "[fd00::7]:4711"; returns nullopt for "unknown", "_hidden" and any
// other text.
std::optional<std::string> parse_forwarded_node(std::string_view node) {
  if (node.starts_with('[')) {
    node = node.substr(1, node.find(']') - 1);
  } else if (std::ranges::count(node, ':') == 1) {
    node = node.substr(0, node.find(':'));
  }
  boost::system::error_code error;
  const auto address = asio::ip::make_address(std::string(node), error);
  if (error) return std::nullopt;
  return format_ip(address);
}

// Splits at `separator` outside of quotation marks. Returns nullopt if a quotation mark is not closed: the text in it
// would include the part that the proxy has added.
std::optional<std::vector<std::string_view>> split_unquoted(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  bool quoted = false;
  std::size_t start = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (quoted && text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      quoted = !quoted;
    } else if (!quoted && text[i] == separator) {
      parts.push_back(trim(text.substr(start, i - start)));
      start = i + 1;
    }
  }
  parts.push_back(trim(text.substr(start)));
  if (quoted) return std::nullopt;
  return parts;
}

// 'for="[fd00::7]:4711";proto=https' → "[fd00::7]:4711"
std::string_view find_for_parameter(std::string_view element) {
  const auto pairs = split_unquoted(element, ';');
  if (!pairs) return {};
  for (const std::string_view pair : *pairs) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos || !equals_ignore_case(pair.substr(0, equals), "for")) continue;
    std::string_view value = pair.substr(equals + 1);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) value = value.substr(1, value.size() - 2);
    return value;
  }
  return {};
}

// `nodes` are in the order in which proxies added them.
std::string last_untrusted_hop(const std::string& proxy_ip, const std::vector<std::string_view>& nodes,
                               const TrustedProxyPredicate& is_trusted) {
  std::string client = proxy_ip;
  for (const std::string_view node : std::views::reverse(nodes)) {
    auto address = parse_forwarded_node(node);
    if (!address) break;
    client = *std::move(address);
    if (!is_trusted(client)) break;
  }
  return client;
}

}  // namespace

std::string format_ip(const asio::ip::address& address) {
  if (!address.is_v6()) return address.to_string();
  asio::ip::address_v6 v6 = address.to_v6();
  if (v6.is_v4_mapped()) return asio::ip::make_address_v4(asio::ip::v4_mapped, v6).to_string();
  v6.scope_id(0);
  return v6.to_string();
}

std::expected<std::string, RequestError> resolve_client_ip(const std::string& proxy_ip, const Request& request,
                                                           const TrustedProxyPredicate& is_trusted) {
  std::vector<std::string_view> list, elements;
  for (const std::string_view field : request.header_values("X-Forwarded-For")) {
    for (const std::string_view node : split(field, ','))
      list.push_back(trim(node));
  }
  for (const std::string_view field : request.header_values("Forwarded")) {
    const auto parts = split_unquoted(field, ',');
    if (!parts) return std::unexpected(RequestError{400, errors::ForwardedHeaderMalformed{}});
    for (const std::string_view element : *parts)
      elements.push_back(find_for_parameter(element));
  }
  if (list.empty() && elements.empty()) return proxy_ip;
  std::string xff_client = last_untrusted_hop(proxy_ip, list, is_trusted),
              forwarded_client = last_untrusted_hop(proxy_ip, elements, is_trusted);
  if (!list.empty() && !elements.empty() && xff_client != forwarded_client) {
    return std::unexpected(RequestError{
        400, errors::ForwardedHeadersDisagree{.first = xff_client, .second = forwarded_client, .proxy = proxy_ip}});
  }
  return list.empty() ? forwarded_client : xff_client;
}

}  // namespace cc::http
