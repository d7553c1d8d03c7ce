// IP addresses of clients and address ranges. The IPv4-mapped form ::ffff:a.b.c.d is the same address.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::identity {

// Checks "10.0.0.0/8", "192.168.1.7" or "fd00::/8". Bits after the prefix must be zero.
Result<> validate_ip_range(std::string_view range);
bool is_ip_in_range(std::string_view ip, std::string_view range) noexcept;

// A parsed list of ranges. Thread-safe.
class IpRanges {
 public:
  // Parses a possibly empty list such as "10.0.0.0/8, fd00::/8". Fails as validate_ip_range() does.
  static Result<IpRanges> parse(std::string_view list);
  bool empty() const noexcept { return ranges_.empty(); }
  bool contains(std::string_view ip) const noexcept;

 private:
  struct Range {
    std::array<unsigned char, 16> base;
    unsigned prefix_bits;
    bool is_v4;
  };
  std::vector<Range> ranges_;
};

// The network of one client: an IPv4 address, or the /64 of an IPv6 address. For comparison, not for display. Invalid
// addresses are returned unchanged.
std::string client_network_prefix(std::string_view ip);

// The network of one provider, from which an attacker may have many addresses: the /16 of an IPv4 address, or the /32
// of an IPv6 address.
std::string coarse_network_prefix(std::string_view ip);

bool is_ip_address(std::string_view text) noexcept;

}  // namespace cc::identity
