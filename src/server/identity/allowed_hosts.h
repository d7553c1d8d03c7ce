// Host names under which anonymous reads are allowed. Protects against DNS rebinding.
//
// With DNS rebinding, a web page of an attacker makes its own host name resolve to this node. The browser then
// considers the node part of that site, and lets the page read its responses. Such requests have the attacker's name in
// their Host header.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::identity {

// Whether `host`, the value of a Host header, is safe: an IP address; a name that cannot be registered (without a dot,
// or below .localhost, .local, .internal or .svc); or one of `allowed_hosts`. ".example.com" includes all names below
// example.com, "*" any name. "" is safe, too: browsers always send a host.
bool is_allowed_host(std::string_view host, const std::vector<std::string>& allowed_hosts);

// Parses a list such as "config.example.com, .example.org". Fails with invalid_argument if a name is invalid.
Result<std::vector<std::string>> parse_allowed_hosts(std::string_view list);

}  // namespace cc::identity
