#include "server/notifications/address_policy.h"

#include "base/system/ip_address.h"
#include "base/system/local_addresses.h"
#include "model/quote.h"
#include "server/identity/ip_address.h"
#include "server/notifications/errors.h"

namespace cc::notifications {
namespace {

using identity::IpRanges;

// Link-local and multicast addresses, and the metadata services of Alibaba, Azure, Oracle and AWS (IPv6).
constexpr std::string_view kForbiddenRanges =
    "0.0.0.0/8, 169.254.0.0/16, 224.0.0.0/3, ::/128, fe80::/10, ff00::/8, 100.100.100.200, 168.63.129.16, 192.0.0.192, "
    "fd00:ec2::254";
constexpr std::string_view kLoopback = "127.0.0.0/8, ::1/128";
constexpr std::string_view kPrivate = "10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16, 100.64.0.0/10, fc00::/7";

Result<bool> is_local_machine(std::string_view address) {
  static const IpRanges loopback = IpRanges::parse(kLoopback).value();
  if (loopback.contains(address)) return true;
  const auto parsed = parse_ip(address);
  if (!parsed) return false;
  return is_local_address(*parsed);
}

}  // namespace

Result<AddressPolicy> parse_address_policy(std::string_view text) {
  if (text == "public") return AddressPolicy::public_only;
  if (text == "private") return AddressPolicy::allow_private;
  if (text == "any") return AddressPolicy::allow_loopback;
  return fail(errors::AddressPolicyInvalid{.text = text});
}

Result<> check_address_allowed(AddressPolicy policy, std::string_view ip_address) {
  static const IpRanges forbidden = IpRanges::parse(kForbiddenRanges).value();
  static const IpRanges private_ranges = IpRanges::parse(kPrivate).value();
  if (policy == AddressPolicy::unchecked) return {};
  if (forbidden.contains(ip_address)) return fail(errors::ReceiverLinkLocal{.address = ip_address});
  if (policy == AddressPolicy::allow_loopback) return {};
  TRY(const bool is_local, is_local_machine(ip_address));
  if (is_local) return fail(errors::ReceiverOnOwnMachine{.address = ip_address});
  if (policy == AddressPolicy::public_only && private_ranges.contains(ip_address))
    return fail(errors::ReceiverInPrivateNetwork{.address = ip_address});
  return {};
}

}  // namespace cc::notifications
