// Host name and addresses of this machine.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/ip_address.h"

namespace cc {

std::string local_host_name();  // "localhost" if it has none

// IP addresses of its network interfaces.
struct LocalAddresses {
  std::vector<std::string> loopback, non_loopback;
};
LocalAddresses list_local_addresses();

// Whether packets to this address stay on this machine at the moment. It sends nothing. Unlike list_local_addresses(),
// it works without netlink sockets, which the systemd unit of a node forbids. Returns unavailable if the kernel cannot
// be asked.
Result<bool> is_local_address(const IpAddress& address);

// Resolves a name with the system's resolver; empty if it is unknown. Blocks, for seconds if DNS does not respond.
std::vector<std::string> resolve_host(const std::string& host_name);

}  // namespace cc
