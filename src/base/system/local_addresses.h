// Host name and addresses of this machine.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/ip_address.h"

namespace cc {

std::string local_host_name();  // Falls back to "localhost".

// The IP addresses of this machine's network interfaces.
struct LocalIpAddresses {
  std::vector<std::string> loopback, non_loopback;
};
LocalIpAddresses list_local_ip_addresses();  // Returns empty lists on failure.

// Returns whether packets to `address` currently stay on this machine, without sending any. Unlike
// list_local_ip_addresses(), it needs no netlink socket, which a node's systemd unit forbids. Fails with unavailable if
// the route lookup fails unexpectedly.
Result<bool> is_local_address(const IpAddress& address);

// Returns the host's IP addresses from the system resolver, or none on failure. Can block for seconds if DNS is down.
std::vector<std::string> resolve_host(const std::string& host_name);

}  // namespace cc
