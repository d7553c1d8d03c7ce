// Restricts the IP addresses of receivers, so that users who can set a receiver's URL cannot reach services that only
// the nodes can (server-side request forgery).
#pragma once

#include <string_view>

#include "base/result.h"

namespace cc::notifications {

enum class AddressPolicy {
  public_only,     // only public addresses
  allow_private,   // also private networks
  allow_loopback,  // also the node's own machine, by any of its addresses
  unchecked,       // any address, for addresses that the operator configures
};
Result<AddressPolicy> parse_address_policy(std::string_view text);  // "public", "private", "any"

// Fails with permission_denied unless `policy` allows the IP `ip_address`. Link-local and multicast addresses and cloud
// metadata services are allowed only with `unchecked`.
Result<> check_address_allowed(AddressPolicy policy, std::string_view ip_address);

}  // namespace cc::notifications
