#include "server/identity/ip_address.h"

#include <algorithm>
#include <optional>

#include "base/crypto/crypto.h"
#include "base/text/parse_exactly.h"
#include "base/text/text.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

constexpr std::size_t kV4Offset = 12;  // bytes

std::optional<IpRange> parse_range(std::string_view text) noexcept {
  const std::size_t slash = text.find('/');
  const auto base = parse_ip(text.substr(0, slash));
  if (!base || text.substr(0, slash).contains('%')) return std::nullopt;
  if (slash == std::string_view::npos) return IpRange{.base = *base};
  const std::optional<unsigned> bits = parse_exactly<unsigned>(text.substr(slash + 1));
  const bool written_as_v4 = text.substr(0, slash).find(':') == std::string_view::npos;
  if (!bits || *bits > (written_as_v4 ? 32u : 128u)) return std::nullopt;
  const unsigned prefix_bits = written_as_v4 ? *bits + 96 : *bits;
  if (is_ipv4(*base) && prefix_bits < 96) return std::nullopt;
  return IpRange{.base = *base, .prefix_bits = prefix_bits};
}

bool test_bit(const IpAddress& ip, unsigned index) noexcept {
  return (ip[index / 8] >> (7 - index % 8) & 1) != 0;
}

// The first bytes of the address as text; an invalid address is returned unchanged.
std::string prefix_hex(std::string_view ip, std::size_t v4_bytes, std::size_t v6_bytes) {
  const auto parsed = parse_ip(ip);
  if (!parsed) return std::string(ip);
  return to_hex({reinterpret_cast<const char*>(parsed->data()), is_ipv4(*parsed) ? v4_bytes : v6_bytes});
}

bool is_within(const IpAddress& ip, const IpRange& range) noexcept {
  if (is_ipv4(ip) != is_ipv4(range.base)) return false;
  for (unsigned i = 0; i < range.prefix_bits; ++i) {
    if (test_bit(ip, i) != test_bit(range.base, i)) return false;
  }
  return true;
}

}  // namespace

Result<> validate_ip_range(std::string_view range) {
  const auto parsed = parse_range(range);
  if (!parsed) {
    return fail(errors::InvalidAddressRange{.range = range});
  }
  for (unsigned i = parsed->prefix_bits; i < 128; ++i) {
    if (test_bit(parsed->base, i)) {
      return fail(errors::AddressRangeHasHostBits{.range = range, .length = range.substr(range.find('/') + 1)});
    }
  }
  return {};
}

Result<IpRanges> IpRanges::parse(std::string_view list) {
  IpRanges ranges;
  if (trim(list).empty()) return ranges;
  for (const std::string_view item : split(list, ',')) {
    const std::string_view range = trim(item);
    TRYV(validate_ip_range(range));
    ranges.ranges_.push_back(*parse_range(range));
  }
  return ranges;
}

bool IpRanges::contains(std::string_view ip) const noexcept {
  if (ranges_.empty()) return false;
  const auto parsed_ip = parse_ip(ip);
  return parsed_ip && std::ranges::any_of(ranges_, [&](const IpRange& range) { return is_within(*parsed_ip, range); });
}

std::string client_network_prefix(std::string_view ip) {
  return prefix_hex(ip, 16, 8);
}

std::string coarse_network_prefix(std::string_view ip) {
  return prefix_hex(ip, kV4Offset + 2, 4);
}

bool is_ip_in_range(std::string_view ip, std::string_view range) noexcept {
  const auto parsed_ip = parse_ip(ip);
  const auto parsed_range = parse_range(range);
  return parsed_ip && parsed_range && is_within(*parsed_ip, *parsed_range);
}

}  // namespace cc::identity
