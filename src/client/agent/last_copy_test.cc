#include "client/agent/last_copy.h"

#include <gtest/gtest.h>

#include "base/crypto/crypto.h"

namespace cc::agent {
namespace {

class LastCopyTest : public testing::Test {
 protected:
  LastCopy copy_for(const std::vector<std::string>& servers, std::string_view credential) const {
    return {folder.path(), servers, credential, std::vector<std::string>{"dev/shop/"}};
  }
  void save(const std::vector<std::string>& servers, std::string_view credential, const std::string& timeline) const {
    ASSERT_TRUE(copy_for(servers, credential).save({.position = {.timeline = timeline, .revision = 1}, .by_key = {}}));
  }
  std::string loaded(const std::vector<std::string>& servers, std::string_view credential) const {
    const auto configs = copy_for(servers, credential).load();
    return configs ? configs->position.timeline : "none";
  }

  TempDirectory folder = TempDirectory::make().value();
};

TEST_F(LastCopyTest, IsFoundWithAnyListOfServers) {
  save({"a"}, "ck_1", "one");
  EXPECT_EQ(loaded({"b", "a"}, "ck_2"), "one");
  EXPECT_EQ(loaded({"renamed"}, "ck_1"), "one");
}

std::string token_with_claims(std::string_view claims) {
  return "header." + to_base64url(claims) + ".signature";
}

TEST_F(LastCopyTest, IsFoundAfterTheTokenOfAWorkloadWasReplaced) {
  save({"a"}, token_with_claims(R"({"iss":"k8s","sub":"shop","exp":1})"), "one");
  EXPECT_EQ(loaded({"renamed"}, token_with_claims(R"({"iss":"k8s","sub":"shop","exp":2})")), "one");
  EXPECT_EQ(loaded({"renamed"}, token_with_claims(R"({"iss":"k8s","sub":"other"})")), "none");
  EXPECT_EQ(loaded({"renamed"}, token_with_claims(R"({"iss":"other","sub":"shop"})")), "none");
}

TEST_F(LastCopyTest, NeedsACommonAddressWithALoginAndWithoutACredential) {
  for (const std::string& credential : {token_with_claims(R"({"sub":"admin"})"), std::string()}) {
    save({"a"}, credential, "one");
    EXPECT_EQ(loaded({"a", "b"}, credential), "one");
    EXPECT_EQ(loaded({"b"}, credential), "none");
  }
}

TEST_F(LastCopyTest, IsNotTakenFromWhatMayBeAnotherCluster) {
  save({"a"}, "ck_1", "one");
  EXPECT_EQ(loaded({"b"}, "ck_2"), "none");
  save({"b"}, "ck_1", "two");
  EXPECT_EQ(loaded({"a"}, "ck_1"), "one");
  EXPECT_EQ(loaded({"c"}, "ck_1"), "none");
}

}  // namespace
}  // namespace cc::agent
