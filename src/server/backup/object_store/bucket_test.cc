#include "server/backup/object_store/bucket.h"

#include <gtest/gtest.h>

namespace cc::backup {
namespace {

TEST(Endpoint, ParsesAHostWithOrWithoutAPath) {
  EXPECT_EQ(parse_endpoint("https://store.example.com/").value().url(), "https://store.example.com");
  const Endpoint local = parse_endpoint("http://127.0.0.1:10000/account").value();
  EXPECT_EQ(local.authority, "127.0.0.1:10000");
  EXPECT_EQ(local.path, "/account");
  for (const char* parse_error :
       {"", "store.example.com", "ftp://store", "https://", "https://user@store", "https://s/?a=b"})
    EXPECT_FALSE(parse_endpoint(parse_error)) << parse_error;
}

TEST(Endpoint, IsNotQuotedIfItMayHaveCredentials) {
  for (const char* url : {"https://user:hunter2@store", "https://store/account?sig=hunter2", "user:hunter2@store"})
    EXPECT_FALSE(parse_endpoint(url).error().message.contains("hunter2")) << url;
}

TEST(Bucket, EndsItsPrefixWithASlash) {
  EXPECT_EQ(parse_bucket_path("backups").value().key_prefix, "");
  EXPECT_EQ(parse_bucket_path("backups/").value().key_prefix, "");
  EXPECT_EQ(parse_bucket_path("backups/of/shop").value().key_prefix, "of/shop/");
  EXPECT_FALSE(parse_bucket_path(""));
  EXPECT_FALSE(parse_bucket_path("/backups"));
}

TEST(Bucket, ListsObjectsDirectlyBelowThePrefix) {
  const BucketPath bucket{.name = "backups", .key_prefix = "shop/"};
  EXPECT_EQ(strip_bucket_prefix(bucket, "shop/one"), "one");
  EXPECT_EQ(strip_bucket_prefix(bucket, "shop/older/one"), "");
  EXPECT_EQ(strip_bucket_prefix(bucket, "shopping/one"), "");
  EXPECT_EQ(strip_bucket_prefix(bucket, "shop/"), "");
}

}  // namespace
}  // namespace cc::backup
