// IP addresses of clients and address ranges. The IPv4-mapped form ::ffff:a.b.c.d is the same address.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/ip_address.h"

namespace cc::identity {

struct IpRange {
  IpAddress base{};
  unsigned prefix_bits = 128;  // length of the prefix in all 16 bytes
};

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
  std::vector<IpRange> ranges_;
};

// The network of one client: an IPv4 address, or the /64 of an IPv6 address. For comparison, not for display. Invalid
// addresses are returned unchanged.
std::string client_network_prefix(std::string_view ip);

// The network of one provider, from which an attacker may have many addresses: the /16 of an IPv4 address, or the /32
// of an IPv6 address.
std::string coarse_network_prefix(std::string_view ip);

}  // namespace cc::identity
