#include "server/backup/credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::backup {
namespace {

TEST(Credentials, CanBeAMapping) {
  EXPECT_EQ(
      normalize_credentials("s3", R"({"access_key_id": "a", "secret_access_key": "b", "session_token": "c"})").value(),
      "a b c");
  EXPECT_EQ(normalize_credentials("gcs", R"({"access_key_id": "a", "secret_access_key": "b"})").value(), "a b ");
  EXPECT_EQ(normalize_credentials("azure", R"({"account_name": "a", "account_key": "b"})").value(),
            "AccountName=a;AccountKey=b");
  EXPECT_EQ(normalize_credentials("azure", R"({"connection_string": "AccountName=a"})").value(), "AccountName=a");
}

TEST(Credentials, AreUnchangedInOtherForms) {
  EXPECT_EQ(normalize_credentials("s3", "a b").value(), "a b");
  EXPECT_EQ(normalize_credentials("gcs", R"({"private_key": "a"})").value(), R"({"private_key": "a"})");
}

TEST(Credentials, WithAnUnknownNameAreRefusedWithoutShowingAValue) {
  const auto text = normalize_credentials("s3", R"({"access_key_id": "a", "secret": "doNotShow"})");
  ASSERT_FALSE(text);
  EXPECT_THAT(text.error().message,
              testing::AllOf(testing::HasSubstr("secret_access_key"), testing::Not(testing::HasSubstr("doNotShow"))));
}

}  // namespace
}  // namespace cc::backup
