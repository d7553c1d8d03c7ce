#include "server/backup/object_store/aws_endpoint.h"

#include <gtest/gtest.h>

namespace cc::backup {
namespace {

TEST(AwsEndpoint, HasTheDomainOfItsRegion) {
  EXPECT_EQ(aws_service_url("s3", "eu-central-1"), "https://s3.eu-central-1.amazonaws.com");
  EXPECT_EQ(aws_service_url("s3", "us-gov-west-1"), "https://s3.us-gov-west-1.amazonaws.com");
  EXPECT_EQ(aws_service_url("s3", "cn-north-1"), "https://s3.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(aws_service_url("sts", "cn-northwest-1"), "https://sts.cn-northwest-1.amazonaws.com.cn");
  EXPECT_EQ(aws_service_url("s3", "eusc-de-east-1"), "https://s3.eusc-de-east-1.amazonaws.eu");
}

TEST(AwsEndpoint, HasOnlyABucketOfOneLabelInItsHostName) {
  EXPECT_TRUE(is_virtual_hostable("shop-backups-2"));
  for (const char* bucket : {"backups.example.com", "Backups", "shop_backups"})
    EXPECT_FALSE(is_virtual_hostable(bucket)) << bucket;
}

}  // namespace
}  // namespace cc::backup
