// Permitted IP addresses of receivers. Users who can set an address must not get access to services that only the nodes
// can reach.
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

// Returns permission_denied, with a solution, if the address is not permitted. Link-local addresses, including the
// metadata services of clouds, are permitted only with `unchecked`.
Result<> check_address_allowed(AddressPolicy policy, std::string_view address);

}  // namespace cc::notifications
