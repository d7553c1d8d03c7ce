#include "server/identity/address.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "base/crypto/crypto.h"
#include "base/system/ip_address.h"
#include "base/text/text.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

// IPv4 addresses are stored in the last four bytes, as ::ffff:a.b.c.d.
struct Address {
  std::array<unsigned char, 16> bytes{};
  bool v4 = false;
};
struct Range {
  Address base;
  unsigned prefix = 128;  // length of the prefix in all 16 bytes
};

constexpr std::size_t kBeforeV4 = 12;  // bytes

std::optional<Address> parse_address(std::string_view text) noexcept {
  const auto bytes = parse_ip(text);
  if (!bytes) return std::nullopt;
  return Address{.bytes = *bytes, .v4 = is_ipv4(*bytes)};
}

std::optional<Range> parse_range(std::string_view text) noexcept {
  const std::size_t slash = text.find('/');
  const auto base = parse_address(text.substr(0, slash));
  if (!base || text.substr(0, slash).contains('%')) return std::nullopt;
  if (slash == std::string_view::npos) return Range{.base = *base};
  const std::string_view digits = text.substr(slash + 1);
  unsigned bits = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), bits);
  const bool written_as_v4 = text.substr(0, slash).find(':') == std::string_view::npos;
  if (error != std::errc{} || end != digits.data() + digits.size() || bits > (written_as_v4 ? 32u : 128u))
    return std::nullopt;
  const unsigned prefix = written_as_v4 ? bits + 96 : bits;
  if (base->v4 && prefix < 96) return std::nullopt;
  return Range{.base = *base, .prefix = prefix};
}

bool bit(const Address& address, unsigned index) noexcept {
  return (address.bytes[index / 8] >> (7 - index % 8) & 1) != 0;
}

// The first bytes of the address as text; an invalid address is returned unchanged.
std::string begin_of(std::string_view address, std::size_t of_v4, std::size_t of_v6) {
  const auto parsed = parse_address(address);
  if (!parsed) return std::string(address);
  return to_hex({reinterpret_cast<const char*>(parsed->bytes.data()), parsed->v4 ? of_v4 : of_v6});
}

bool is_within(const Address& address, const Range& range) noexcept {
  if (address.v4 != range.base.v4) return false;
  for (unsigned i = 0; i < range.prefix; ++i) {
    if (bit(address, i) != bit(range.base, i)) return false;
  }
  return true;
}

}  // namespace

Result<> check_address_range(std::string_view range) {
  const auto parsed = parse_range(range);
  if (!parsed) {
    return fail(errors::InvalidAddressRange{.range = range});
  }
  for (unsigned i = parsed->prefix; i < 128; ++i) {
    if (bit(parsed->base, i)) {
      return fail(errors::AddressRangeHasHostBits{.range = range, .length = range.substr(range.find('/') + 1)});
    }
  }
  return {};
}

Result<AddressRanges> AddressRanges::parse(std::string_view list) {
  AddressRanges all;
  if (trim(list).empty()) return all;
  for (const std::string_view each : split(list, ',')) {
    const std::string_view range = trim(each);
    TRYV(check_address_range(range));
    const auto parsed = parse_range(range);
    all.ranges_.push_back({.base = parsed->base.bytes, .prefix = parsed->prefix, .v4 = parsed->base.v4});
  }
  return all;
}

bool AddressRanges::contains(std::string_view address) const noexcept {
  if (ranges_.empty()) return false;
  const auto given = parse_address(address);
  return given && std::ranges::any_of(ranges_, [&](const Range& range) {
           return is_within(*given, {.base = {.bytes = range.base, .v4 = range.v4}, .prefix = range.prefix});
         });
}

std::string network_of(std::string_view address) {
  return begin_of(address, 16, 8);
}

std::string wide_network_of(std::string_view address) {
  return begin_of(address, kBeforeV4 + 2, 4);
}

bool is_address(std::string_view text) noexcept {
  return parse_address(text).has_value();
}

bool address_in_range(std::string_view address, std::string_view range) noexcept {
  const auto given = parse_address(address);
  const auto within = parse_range(range);
  return given && within && is_within(*given, *within);
}

}  // namespace cc::identity
