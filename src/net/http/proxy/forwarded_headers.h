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

// Whether the proxy with this address is trusted.
using TrustedProxyPredicate = std::function<bool(std::string_view address)>;

// The address as text, without the zone; IPv4-mapped IPv6 addresses are written as IPv4.
std::string format_ip(const asio::ip::address& address);

// The last address that is not a trusted proxy; `proxy_ip` if there is no such header. Refuses a request whose two
// headers contain different clients: one of them does not come from the proxy.
std::expected<std::string, RequestError> resolve_client_ip(const std::string& proxy_ip, const Request& request,
                                                           const TrustedProxyPredicate& is_trusted);

}  // namespace cc::http
