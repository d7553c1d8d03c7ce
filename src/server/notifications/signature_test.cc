#include "server/notifications/signature.h"

#include <gmock/gmock.h>

namespace cc::notifications {
namespace {

using testing::ElementsAre;
using testing::Pair;

constexpr Timestamp kNow{std::chrono::milliseconds(1'767'225'600'000)};  // 2026-01-01T00:00:00Z

// The example of the specification's libraries.
TEST(Signature, FollowsStandardWebhooks) {
  EXPECT_THAT(make_webhook_signature_headers("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "msg_p5jXN8AQM9LWM0D4loKWxJek",
                                             Timestamp(std::chrono::seconds(1'614'265'330)), R"({"test": 2432232314})"),
              ElementsAre(Pair("webhook-id", "msg_p5jXN8AQM9LWM0D4loKWxJek"), Pair("webhook-timestamp", "1614265330"),
                          Pair("webhook-signature", "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=")));
}

TEST(Signature, ValidatesAndGeneratesSecretsOfWebhooks) {
  EXPECT_TRUE(validate_webhook_secret(generate_webhook_secret()));
  EXPECT_TRUE(validate_webhook_secret("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"));
  EXPECT_FALSE(validate_webhook_secret("whsec_c2hvcnQ="));
  EXPECT_FALSE(validate_webhook_secret("a long enough secret without the prefix"));
}

// Calculated with the Python examples in the documentation of both services.
TEST(Signature, MatchesTheDocumentationOfRobots) {
  EXPECT_EQ(sign_dingtalk("SEC000000000000000000000", kNow),
            "&timestamp=1767225600000&sign=HsQf0oukUIPuTMc2KUXzJsH4gS9KeLayIJ2tvCFD2Ew%3D");
  EXPECT_EQ(sign_feishu("demo", kNow).timestamp, "1767225600");
  EXPECT_EQ(sign_feishu("demo", kNow).sign, "OeJmDC3C7FsudJ7/9z2vZtAnXCvb3MhsqwPgUZXABqw=");
}

}  // namespace
}  // namespace cc::notifications
