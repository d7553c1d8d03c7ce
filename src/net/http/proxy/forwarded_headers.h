// The client's address behind trusted proxies: X-Forwarded-For and Forwarded (RFC 7239). Any client can send these
// headers, so they are used only on connections from trusted proxies, and read from the right, where each proxy adds
// its own client.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <string_view>

#include <boost/asio/ip/address.hpp>

#include "net/http/message/request_parser.h"
#include "net/http/message/request_response.h"

namespace cc::http {

using TrustedProxyPredicate = std::function<bool(std::string_view address)>;

// Formats an address without its zone. IPv4-mapped IPv6 addresses are written as IPv4.
std::string format_ip(const asio::ip::address& address);

// Returns the rightmost address that is not a trusted proxy, or `proxy_ip` if neither header is present. Rejects the
// request if the two headers name different clients, since one of them then cannot have come from the proxy.
std::expected<std::string, RequestError> resolve_client_ip(const std::string& proxy_ip, const Request& request,
                                                           const TrustedProxyPredicate& is_trusted);

}  // namespace cc::http
