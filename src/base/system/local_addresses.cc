#include "base/system/local_addresses.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>

#include "base/system/errors.h"

namespace cc {
namespace {

// Returns "" unless `address` is an IP address.
std::string format_sockaddr(const sockaddr* address) {
  if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6)) return "";
  std::array<char, NI_MAXHOST> text{};
  const socklen_t size = address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if (::getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) return "";
  const std::string with_zone = text.data();
  return with_zone.substr(0, with_zone.find('%'));  // without the zone of a link-local address
}

// The two functions below take a UDP socket, and return 0 for a local address, otherwise a value of errno.
constexpr in_port_t kProbePort = 9;  // any port: connect() only looks up the route

// With ip_nonlocal_bind, bind() accepts all addresses. But only a local one can be the source of a route.
int probe_local_ipv4(int fd, const IpAddress& address) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  std::memcpy(&to.sin_addr, address.data() + address.size() - sizeof to.sin_addr, sizeof to.sin_addr);
  if (::bind(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0) return errno;
  to.sin_port = htons(kProbePort);
  return ::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0 ? 0 : errno;
}

// A local destination is also chosen as the source (RFC 6724, rule 1).
int probe_local_ipv6(int fd, const IpAddress& address) {
  sockaddr_in6 to{}, from{};
  to.sin6_family = AF_INET6;
  to.sin6_port = htons(kProbePort);
  std::memcpy(&to.sin6_addr, address.data(), address.size());
  socklen_t size = sizeof from;
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0) return errno;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&from), &size) != 0) return errno;
  return std::memcmp(&from.sin6_addr, address.data(), address.size()) == 0 ? 0 : EADDRNOTAVAIL;
}

}  // namespace

std::string local_host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 && name.front() != '\0' ? name.data() : "localhost";
}

LocalIpAddresses list_local_ip_addresses() {
  LocalIpAddresses addresses;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return addresses;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    std::string text = format_sockaddr(entry->ifa_addr);
    if (!text.empty())
      ((entry->ifa_flags & IFF_LOOPBACK) != 0 ? addresses.loopback : addresses.non_loopback).push_back(std::move(text));
  }
  ::freeifaddrs(first);
  return addresses;
}

Result<bool> is_local_address(const IpAddress& address) {
  constexpr std::array kNotLocal{EADDRNOTAVAIL, ENETUNREACH, EHOSTUNREACH, EINVAL, EACCES, EAFNOSUPPORT};
  const bool v4 = is_ipv4(address);
  const int fd = ::socket(v4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const int error = fd < 0 ? errno : v4 ? probe_local_ipv4(fd, address) : probe_local_ipv6(fd, address);
  if (fd >= 0) ::close(fd);
  if (error == 0) return true;
  if (std::ranges::find(kNotLocal, error) != kNotLocal.end()) return false;
  return fail(
      errors::LocalAddressCheckFailed{.address = to_string(address), .cause = std::generic_category().message(error)});
}

std::vector<std::string> resolve_host(const std::string& host_name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(host_name.c_str(), nullptr, &hints, &first) != 0) return {};
  std::vector<std::string> addresses;
  for (const addrinfo* entry = first; entry != nullptr; entry = entry->ai_next)
    addresses.push_back(format_sockaddr(entry->ai_addr));
  ::freeaddrinfo(first);
  return addresses;
}

}  // namespace cc
