// An IP address as 16 bytes. IPv4 addresses have the form ::ffff:a.b.c.d.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace cc {

using IpAddress = std::array<unsigned char, 16>;

// Parses an address such as "10.0.0.7", "fd00::7" or "fe80::1%eth0", ignoring the zone. Returns nullopt if invalid.
std::optional<IpAddress> parse_ip(std::string_view text) noexcept;

bool is_ipv4(const IpAddress& address) noexcept;
std::string to_string(const IpAddress& address);  // Formats IPv4 addresses without the ::ffff: prefix.

}  // namespace cc
