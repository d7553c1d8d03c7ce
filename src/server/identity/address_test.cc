#include "server/identity/address.h"

#include <gtest/gtest.h>

#include "base/text/text.h"

namespace cc::identity {
namespace {

TEST(AddressRange, ContainsTheAddressesOfItsPrefix) {
  EXPECT_TRUE(address_in_range("10.200.3.4", "10.0.0.0/8"));
  EXPECT_FALSE(address_in_range("11.0.0.1", "10.0.0.0/8"));
  EXPECT_TRUE(address_in_range("192.168.1.7", "192.168.1.7"));
  EXPECT_FALSE(address_in_range("192.168.1.8", "192.168.1.7"));
  EXPECT_TRUE(address_in_range("192.168.1.7", "192.168.1.6/31"));
  EXPECT_FALSE(address_in_range("192.168.1.8", "192.168.1.6/31"));
  EXPECT_TRUE(address_in_range("1.2.3.4", "0.0.0.0/0"));
  EXPECT_TRUE(address_in_range("fd00:1::5", "fd00::/8"));
  EXPECT_FALSE(address_in_range("fe00::5", "fd00::/8"));
  EXPECT_TRUE(address_in_range("::1", "::1"));
  EXPECT_TRUE(address_in_range("fe80::1%eth0", "fe80::/10"));
}

TEST(AddressRanges, ContainAllAddressesOfEachRange) {
  const auto ranges = AddressRanges::parse("10.0.0.5, 10.1.0.0/16,fd00::/8").value();
  EXPECT_TRUE(ranges.contains("10.0.0.5"));
  EXPECT_TRUE(ranges.contains("10.1.200.3"));
  EXPECT_TRUE(ranges.contains("::ffff:10.1.0.1"));
  EXPECT_TRUE(ranges.contains("fd12::1"));
  EXPECT_FALSE(ranges.contains("10.0.0.6"));
  EXPECT_FALSE(ranges.contains("nowhere"));
  EXPECT_TRUE(AddressRanges::parse(" ").value().empty());
  EXPECT_FALSE(AddressRanges::parse("").value().contains("10.0.0.5"));
  EXPECT_FALSE(AddressRanges::parse("10.0.0.5,"));
  EXPECT_FALSE(AddressRanges::parse("10.0.0.5/8"));
}

TEST(AddressRange, MatchesIpv4MappedAddressesAndSeparatesFamilies) {
  EXPECT_TRUE(address_in_range("::ffff:10.1.2.3", "10.0.0.0/8"));
  EXPECT_TRUE(address_in_range("10.1.2.3", "::ffff:10.0.0.0/104"));
  EXPECT_FALSE(address_in_range("10.1.2.3", "::/0"));
  EXPECT_FALSE(address_in_range("::1", "0.0.0.0/0"));
}

TEST(Networks, DependOnTheSizeThatAClientAndItsProviderHave) {
  EXPECT_EQ(network_of("10.1.2.3"), network_of("::ffff:10.1.2.3"));
  EXPECT_NE(network_of("10.1.2.3"), network_of("10.1.2.4"));
  EXPECT_EQ(wide_network_of("10.1.2.3"), wide_network_of("10.1.200.3"));
  EXPECT_NE(wide_network_of("10.1.2.3"), wide_network_of("10.2.2.3"));
  EXPECT_EQ(network_of("2001:db8:1:2::5"), network_of("2001:db8:1:2:9::5"));
  EXPECT_EQ(wide_network_of("2001:db8:1::5"), wide_network_of("2001:db8:ffff::5"));
  EXPECT_NE(wide_network_of("2001:db8::5"), wide_network_of("2001:db9::5"));
  EXPECT_EQ(wide_network_of("a device"), "a device");
}

TEST(AddressRange, ContainsNoInvalidAddress) {
  EXPECT_FALSE(address_in_range("", "0.0.0.0/0"));
  EXPECT_FALSE(address_in_range("unknown", "0.0.0.0/0"));
  EXPECT_FALSE(address_in_range("10.1.2.3", ""));
  EXPECT_FALSE(address_in_range("10.1.2.3", "10.0.0.0/x"));
}

TEST(AddressRange, IsValidated) {
  for (const char* good : {"10.0.0.0/8", "192.168.1.7", "192.168.1.7/32", "fd00::/8", "::/0", "0.0.0.0/0", "::1"})
    EXPECT_TRUE(check_address_range(good)) << good;
  for (const char* bad :
       {"", "/8", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0/8", "10.0.0.0/8/8", "10.0.0.0/8 ", "fd00::/129",
        "host.example", "fe80::1%eth0", "10.0.0.7/8", "fd00::1/8", "010.0.0.0/8", "::ffff:0.0.0.0/90"}) {
    const auto refused_range = check_address_range(bad);
    ASSERT_FALSE(refused_range) << bad;
    EXPECT_EQ(refused_range.error().code, Code::invalid_argument);
  }
}

TEST(AddressRange, RejectsHiddenTextAfterAZeroByte) {
  using namespace std::string_view_literals;
  EXPECT_FALSE(check_address_range("10.0.0.1\0\n0.0.0.0/0"sv));
  EXPECT_FALSE(check_address_range("10.0.0.0\0/8"sv));
  EXPECT_FALSE(address_in_range("10.0.0.1\0x"sv, "10.0.0.1"));
  EXPECT_EQ(find_invalid_utf8(check_address_range("\xff").error().message), std::string::npos);
}

TEST(Network, IsAnIpv4AddressOrAnIpv6PrefixOf64Bits) {
  EXPECT_EQ(network_of("10.0.0.1"), network_of("::ffff:10.0.0.1"));
  EXPECT_NE(network_of("10.0.0.1"), network_of("10.0.0.2"));
  EXPECT_EQ(network_of("2001:db8:1:2::1"), network_of("2001:db8:1:2:ffff:ffff:ffff:ffff"));
  EXPECT_EQ(network_of("fe80::1%eth0"), network_of("fe80::2"));
  EXPECT_NE(network_of("2001:db8:1:2::1"), network_of("2001:db8:1:3::1"));
  EXPECT_NE(network_of("::1"), network_of("0.0.0.0"));
  EXPECT_EQ(network_of("no address"), "no address");
}

}  // namespace
}  // namespace cc::identity
