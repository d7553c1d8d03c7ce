#include "base/system/ip_address.h"

#include <arpa/inet.h>

#include <algorithm>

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
  std::array<char, INET6_ADDRSTRLEN> text{};
  const bool v4 = is_ipv4(address);
  const unsigned char* const bytes = address.data() + (v4 ? kIpv4MappedPrefix.size() : 0);
  inet_ntop(v4 ? AF_INET : AF_INET6, bytes, text.data(), text.size());
  return text.data();
}

}  // namespace cc
