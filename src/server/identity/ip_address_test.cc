#include "server/identity/ip_address.h"

#include <gtest/gtest.h>

#include "base/text/text.h"

namespace cc::identity {
namespace {

TEST(AddressRange, ContainsTheAddressesOfItsPrefix) {
  EXPECT_TRUE(is_ip_in_range("10.200.3.4", "10.0.0.0/8"));
  EXPECT_FALSE(is_ip_in_range("11.0.0.1", "10.0.0.0/8"));
  EXPECT_TRUE(is_ip_in_range("192.168.1.7", "192.168.1.7"));
  EXPECT_FALSE(is_ip_in_range("192.168.1.8", "192.168.1.7"));
  EXPECT_TRUE(is_ip_in_range("192.168.1.7", "192.168.1.6/31"));
  EXPECT_FALSE(is_ip_in_range("192.168.1.8", "192.168.1.6/31"));
  EXPECT_TRUE(is_ip_in_range("1.2.3.4", "0.0.0.0/0"));
  EXPECT_TRUE(is_ip_in_range("fd00:1::5", "fd00::/8"));
  EXPECT_FALSE(is_ip_in_range("fe00::5", "fd00::/8"));
  EXPECT_TRUE(is_ip_in_range("::1", "::1"));
  EXPECT_TRUE(is_ip_in_range("fe80::1%eth0", "fe80::/10"));
}

TEST(AddressRanges, ContainAllAddressesOfEachRange) {
  const auto ranges = IpRanges::parse("10.0.0.5, 10.1.0.0/16,fd00::/8").value();
  EXPECT_TRUE(ranges.contains("10.0.0.5"));
  EXPECT_TRUE(ranges.contains("10.1.200.3"));
  EXPECT_TRUE(ranges.contains("::ffff:10.1.0.1"));
  EXPECT_TRUE(ranges.contains("fd12::1"));
  EXPECT_FALSE(ranges.contains("10.0.0.6"));
  EXPECT_FALSE(ranges.contains("nowhere"));
  EXPECT_TRUE(IpRanges::parse(" ").value().empty());
  EXPECT_FALSE(IpRanges::parse("").value().contains("10.0.0.5"));
  EXPECT_FALSE(IpRanges::parse("10.0.0.5,"));
  EXPECT_FALSE(IpRanges::parse("10.0.0.5/8"));
}

TEST(AddressRange, MatchesIpv4MappedAddressesAndSeparatesFamilies) {
  EXPECT_TRUE(is_ip_in_range("::ffff:10.1.2.3", "10.0.0.0/8"));
  EXPECT_TRUE(is_ip_in_range("10.1.2.3", "::ffff:10.0.0.0/104"));
  EXPECT_FALSE(is_ip_in_range("10.1.2.3", "::/0"));
  EXPECT_FALSE(is_ip_in_range("::1", "0.0.0.0/0"));
}

TEST(Networks, DependOnTheSizeThatAClientAndItsProviderHave) {
  EXPECT_EQ(client_network_prefix("10.1.2.3"), client_network_prefix("::ffff:10.1.2.3"));
  EXPECT_NE(client_network_prefix("10.1.2.3"), client_network_prefix("10.1.2.4"));
  EXPECT_EQ(coarse_network_prefix("10.1.2.3"), coarse_network_prefix("10.1.200.3"));
  EXPECT_NE(coarse_network_prefix("10.1.2.3"), coarse_network_prefix("10.2.2.3"));
  EXPECT_EQ(client_network_prefix("2001:db8:1:2::5"), client_network_prefix("2001:db8:1:2:9::5"));
  EXPECT_EQ(coarse_network_prefix("2001:db8:1::5"), coarse_network_prefix("2001:db8:ffff::5"));
  EXPECT_NE(coarse_network_prefix("2001:db8::5"), coarse_network_prefix("2001:db9::5"));
  EXPECT_EQ(coarse_network_prefix("a device"), "a device");
}

TEST(AddressRange, ContainsNoInvalidAddress) {
  EXPECT_FALSE(is_ip_in_range("", "0.0.0.0/0"));
  EXPECT_FALSE(is_ip_in_range("unknown", "0.0.0.0/0"));
  EXPECT_FALSE(is_ip_in_range("10.1.2.3", ""));
  EXPECT_FALSE(is_ip_in_range("10.1.2.3", "10.0.0.0/x"));
}

TEST(AddressRange, IsValidated) {
  for (const char* good : {"10.0.0.0/8", "192.168.1.7", "192.168.1.7/32", "fd00::/8", "::/0", "0.0.0.0/0", "::1"})
    EXPECT_TRUE(validate_ip_range(good)) << good;
  for (const char* bad :
       {"", "/8", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0/8", "10.0.0.0/8/8", "10.0.0.0/8 ", "fd00::/129",
        "host.example", "fe80::1%eth0", "10.0.0.7/8", "fd00::1/8", "010.0.0.0/8", "::ffff:0.0.0.0/90"}) {
    const auto refused_range = validate_ip_range(bad);
    ASSERT_FALSE(refused_range) << bad;
    EXPECT_EQ(refused_range.error().code, Code::invalid_argument);
  }
}

TEST(AddressRange, RejectsHiddenTextAfterAZeroByte) {
  using namespace std::string_view_literals;
  EXPECT_FALSE(validate_ip_range("10.0.0.1\0\n0.0.0.0/0"sv));
  EXPECT_FALSE(validate_ip_range("10.0.0.0\0/8"sv));
  EXPECT_FALSE(is_ip_in_range("10.0.0.1\0x"sv, "10.0.0.1"));
  EXPECT_EQ(find_invalid_utf8(validate_ip_range("\xff").error().message), std::string::npos);
}

TEST(Network, IsAnIpv4AddressOrAnIpv6PrefixOf64Bits) {
  EXPECT_EQ(client_network_prefix("10.0.0.1"), client_network_prefix("::ffff:10.0.0.1"));
  EXPECT_NE(client_network_prefix("10.0.0.1"), client_network_prefix("10.0.0.2"));
  EXPECT_EQ(client_network_prefix("2001:db8:1:2::1"), client_network_prefix("2001:db8:1:2:ffff:ffff:ffff:ffff"));
  EXPECT_EQ(client_network_prefix("fe80::1%eth0"), client_network_prefix("fe80::2"));
  EXPECT_NE(client_network_prefix("2001:db8:1:2::1"), client_network_prefix("2001:db8:1:3::1"));
  EXPECT_NE(client_network_prefix("::1"), client_network_prefix("0.0.0.0"));
  EXPECT_EQ(client_network_prefix("no address"), "no address");
}

}  // namespace
}  // namespace cc::identity
