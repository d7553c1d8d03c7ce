#include "server/identity/device_token.h"

#include <gtest/gtest.h>

namespace cc::identity {
namespace {

TEST(DeviceToken, IsValidForOneUserAndOneInstallation) {
  const std::string mark = make_device_token("ann", "a secret");
  const auto device = verify_device_token(mark, "ann", "a secret");
  ASSERT_TRUE(device);
  EXPECT_EQ(verify_device_token(mark, "ann", "a secret"), device);
  EXPECT_NE(verify_device_token(make_device_token("ann", "a secret"), "ann", "a secret"), device);
  EXPECT_EQ(verify_device_token(mark, "bob", "a secret"), std::nullopt);
  EXPECT_EQ(verify_device_token(mark, "ann", "another secret"), std::nullopt);
  for (const std::string& none : {std::string(), std::string("."), std::string("a.b"), mark + "x", "x" + mark})
    EXPECT_EQ(verify_device_token(none, "ann", "a secret"), std::nullopt) << none;
}

}  // namespace
}  // namespace cc::identity
