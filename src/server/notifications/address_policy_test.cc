#include "server/notifications/address_policy.h"

#include <string>

#include <gmock/gmock.h>

#include "base/system/local_addresses.h"
#include "base/test_errors.h"
#include "server/notifications/outbound_client.h"

namespace cc::notifications {
namespace {

using testing::HasSubstr;

TEST(AddressPolicy, AlwaysBlocksMetadataServices) {
  for (const char* address : {"169.254.169.254", "fe80::1", "100.100.100.200", "168.63.129.16", "fd00:ec2::254",
                              "0.0.0.0", "::", "::ffff:169.254.169.254", "224.0.0.1"})
    EXPECT_FALSE(check_address_allowed(AddressPolicy::allow_loopback, address)) << address;
}

TEST(AddressPolicy, FollowsTheSettings) {
  EXPECT_TRUE(check_address_allowed(AddressPolicy::public_only, "93.184.215.14"));
  EXPECT_TRUE(check_address_allowed(AddressPolicy::allow_private, "10.1.2.3"));
  EXPECT_TRUE(check_address_allowed(AddressPolicy::allow_private, "fd12::1"));
  EXPECT_TRUE(check_address_allowed(AddressPolicy::allow_loopback, "127.0.0.1"));
  const auto closed = check_address_allowed(AddressPolicy::public_only, "10.1.2.3");
  ASSERT_FALSE(closed);
  EXPECT_THAT(closed.error().message, HasSubstr("notifications.receivers=private"));
  for (const char* address : {"127.0.0.1", "127.1.2.3", "::1", "::ffff:127.0.0.1"})
    EXPECT_FALSE(check_address_allowed(AddressPolicy::allow_private, address)) << address;
}

TEST(AddressPolicy, BlocksEachAddressOfTheMachineUnlessAllowed) {
  auto [addresses, others] = list_local_ip_addresses();
  addresses.insert(addresses.end(), others.begin(), others.end());
  ASSERT_FALSE(addresses.empty());
  for (const std::string& address : addresses) {
    if (address.starts_with("fe80:") || address.starts_with("169.254.")) continue;  // always blocked
    EXPECT_TRUE(check_address_allowed(AddressPolicy::allow_loopback, address)) << address;
    for (const AddressPolicy policy : {AddressPolicy::public_only, AddressPolicy::allow_private}) {
      const auto checked = check_address_allowed(policy, address.contains(':') ? address : "::ffff:" + address);
      ASSERT_FALSE(checked) << address;
      EXPECT_THAT(checked.error(), HasReason("receiver_on_own_machine"));
    }
  }
}

TEST(AddressPolicy, KeepsAddressesOutOfErrors) {
  const OutboundOptions options;
  EXPECT_TRUE(validate_url(options, "https://hooks.example.com/services/token"));
  EXPECT_TRUE(validate_url(options, "http://user:password@10.0.0.1:8080"));
  for (const char* url : {"", "hooks.example.com", "ftp://example.com/", "https://", "http://127.0.0.1/token",
                          "http://[::1]:80/token", "http://2130706433/token", "http://a:b/token"}) {
    const auto checked = validate_url(options, url);
    ASSERT_FALSE(checked) << url;
    EXPECT_THAT(checked.error().message, testing::Not(HasSubstr("token"))) << url;
  }
  EXPECT_EQ(url_origin("https://user:password@hooks.example.com:8443/services/token?key=1"),
            "https://hooks.example.com:8443");
}

}  // namespace
}  // namespace cc::notifications
