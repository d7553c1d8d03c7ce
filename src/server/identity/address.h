// IP addresses of clients and address ranges. The IPv4-mapped form ::ffff:a.b.c.d is the same address.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::identity {

// Checks "10.0.0.0/8", "192.168.1.7" or "fd00::/8". Bits after the prefix must be zero.
Result<> check_address_range(std::string_view range);
bool address_in_range(std::string_view address, std::string_view range) noexcept;

// A parsed list of ranges. Thread-safe.
class AddressRanges {
 public:
  // "10.0.0.0/8, fd00::/8"; "" is an empty list. Errors as check_address_range().
  static Result<AddressRanges> parse(std::string_view list);
  bool empty() const noexcept { return ranges_.empty(); }
  bool contains(std::string_view address) const noexcept;

 private:
  struct Range {
    std::array<unsigned char, 16> base;
    unsigned prefix;  // bits that count
    bool v4;
  };
  std::vector<Range> ranges_;
};

// The network of one client: an IPv4 address, or the /64 of an IPv6 address. For comparison, not for display. Invalid
// addresses are returned unchanged.
std::string network_of(std::string_view address);

// The network of one provider, from which an attacker may have many addresses: the /16 of an IPv4 address, or the /32
// of an IPv6 address.
std::string wide_network_of(std::string_view address);

bool is_address(std::string_view text) noexcept;

}  // namespace cc::identity
