#include "agent/disk_cache.h"

#include <gtest/gtest.h>

#include "base/crypto/crypto.h"

namespace cc::agent {
namespace {

class DiskCacheTest : public testing::Test {
 protected:
  DiskCache copy_for(const std::vector<std::string>& servers, std::string_view credential) const {
    return {directory.path(), servers, [text = std::string(credential)] { return text; },
            std::vector<std::string>{"dev/shop/"}};
  }
  void save(const std::vector<std::string>& servers, std::string_view credential, const std::string& timeline) const {
    ASSERT_TRUE(
        copy_for(servers, credential).save({.position = {.timeline = timeline, .revision = 1}, .by_address = {}}));
  }
  std::string loaded(const std::vector<std::string>& servers, std::string_view credential) const {
    const auto configs = copy_for(servers, credential).load();
    return configs ? configs->position.timeline : "none";
  }

  TempDirectory directory = TempDirectory::create().value();
};

TEST_F(DiskCacheTest, IsFoundWithAnyListOfServers) {
  save({"a"}, "ck_1", "one");
  EXPECT_EQ(loaded({"b", "a"}, "ck_1"), "one");
  EXPECT_EQ(loaded({"renamed"}, "ck_1"), "one");
}

TEST_F(DiskCacheTest, OpensOnlyWithItsAccessKey) {
  save({"a"}, "ck_1", "one");
  EXPECT_EQ(loaded({"a"}, "ck_2"), "none");
  EXPECT_EQ(loaded({"a"}, ""), "none");
}

std::string make_token(std::string_view claims) {
  return "header." + to_base64url(claims) + ".signature";
}

TEST_F(DiskCacheTest, IsFoundAfterTheTokenOfAWorkloadWasReplaced) {
  save({"a"}, make_token(R"({"iss":"k8s","sub":"shop","exp":1})"), "one");
  EXPECT_EQ(loaded({"renamed"}, make_token(R"({"iss":"k8s","sub":"shop","exp":2})")), "one");
  EXPECT_EQ(loaded({"renamed"}, make_token(R"({"iss":"k8s","sub":"other"})")), "none");
  EXPECT_EQ(loaded({"renamed"}, make_token(R"({"iss":"other","sub":"shop"})")), "none");
}

TEST_F(DiskCacheTest, NeedsACommonAddressWithALoginAndWithoutACredential) {
  for (const std::string& credential : {make_token(R"({"sub":"admin"})"), std::string()}) {
    save({"a"}, credential, "one");
    EXPECT_EQ(loaded({"a", "b"}, credential), "one");
    EXPECT_EQ(loaded({"b"}, credential), "none");
  }
}

TEST_F(DiskCacheTest, IsNotTakenFromWhatMayBeAnotherCluster) {
  save({"a"}, "ck_1", "one");
  EXPECT_EQ(loaded({"b"}, "ck_2"), "none");
  save({"b"}, "ck_1", "two");
  EXPECT_EQ(loaded({"a"}, "ck_1"), "one");
  EXPECT_EQ(loaded({"c"}, "ck_1"), "none");
}

}  // namespace
}  // namespace cc::agent
