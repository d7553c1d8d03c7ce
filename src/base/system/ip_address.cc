#include "base/system/ip_address.h"

#include <arpa/inet.h>

#include <algorithm>

#include <fmt/compile.h>

namespace cc {
namespace {

constexpr std::array<unsigned char, 12> kIpv4MappedPrefix = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

}  // namespace

std::optional<IpAddress> parse_ip(std::string_view text) noexcept {
  std::array<char, INET6_ADDRSTRLEN> copy{};
  text = text.substr(0, text.find('%'));  // the zone of a link-local address
  // inet_pton stops at a zero byte and would accept the text before it.
  if (text.empty() || text.size() >= copy.size() || text.contains('\0')) return std::nullopt;
  text.copy(copy.data(), text.size());
  IpAddress address{};
  if (inet_pton(AF_INET, copy.data(), address.data() + kIpv4MappedPrefix.size()) == 1) {
    std::ranges::copy(kIpv4MappedPrefix, address.begin());
    return address;
  }
  if (inet_pton(AF_INET6, copy.data(), address.data()) != 1) return std::nullopt;
  return address;
}

bool is_ipv4(const IpAddress& address) noexcept {
  return std::equal(kIpv4MappedPrefix.begin(), kIpv4MappedPrefix.end(), address.begin());
}

std::string to_string(const IpAddress& address) {
  // Each read names its instance, and inet_ntop() takes several times as long.
  if (is_ipv4(address))
    return fmt::format(FMT_COMPILE("{}.{}.{}.{}"), address[12], address[13], address[14], address[15]);
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(AF_INET6, address.data(), text.data(), text.size());
  return text.data();
}

}  // namespace cc
