// Only finds addresses, and never connects. tests/services/test_object_store_identity.py fetches credentials.
#include "server/backup/object_store/cloud_identity.h"

#include <cstdlib>

#include <gtest/gtest.h>

namespace cc::backup {
namespace {

class CloudIdentityTest : public testing::Test {
 protected:
  void SetUp() override { clear_variables(); }
  void TearDown() override { clear_variables(); }

  static void clear_variables() {
    for (const char* name :
         {"AWS_ROLE_ARN", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
          "AWS_CONTAINER_SERVICE_ENDPOINT", "AWS_EC2_METADATA_SERVICE_ENDPOINT", "AZURE_CLIENT_ID",
          "AZURE_POD_IDENTITY_AUTHORITY_HOST", "GCE_METADATA_HOST", "KUBERNETES_SERVICE_HOST"})
      ::unsetenv(name);
  }
  // Returns "" if there is no identity.
  static std::string find_url(const char* type, const char* credentials = "") {
    StorageOptions options;
    options.type = type;
    options.credentials = credentials;
    const auto identity = find_cloud_identity(options);
    return identity ? identity->credentials_url : "";
  }
};

TEST_F(CloudIdentityTest, UsesTheRoleOfTheMachineOnlyOnRequest) {
  for (const char* type : {"s3", "azure", "gcs"})
    EXPECT_EQ(find_url(type), "") << type;
  EXPECT_EQ(find_url("s3", "machine_role\n"), "http://169.254.169.254");
  EXPECT_TRUE(find_url("azure", "machine_role").starts_with("http://169.254.169.254/metadata/identity/"));
  EXPECT_TRUE(find_url("gcs", "machine_role").starts_with("http://metadata.google.internal/"));
}

TEST_F(CloudIdentityTest, PrefersTheRoleOfAnEcsTaskToAFullAddress) {
  ::setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/full", 1);
  EXPECT_EQ(find_url("s3"), "http://127.0.0.1:1/full");
  ::setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/credentials/id", 1);
  EXPECT_EQ(find_url("s3"), "http://169.254.170.2/v2/credentials/id");
  EXPECT_EQ(find_url("s3", "KEY SECRET"), "");
}

TEST_F(CloudIdentityTest, TakesEachAddressFromTheVariableOfItsProvider) {
  ::setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/id", 1);
  ::setenv("AWS_CONTAINER_SERVICE_ENDPOINT", "http://127.0.0.1:1/", 1);
  ::setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:2/", 1);
  ::setenv("AZURE_POD_IDENTITY_AUTHORITY_HOST", "http://127.0.0.1:3", 1);
  ::setenv("GCE_METADATA_HOST", "127.0.0.1:4", 1);
  EXPECT_EQ(find_url("s3"), "http://127.0.0.1:1/id");
  EXPECT_EQ(find_url("s3", "machine_role"), "http://127.0.0.1:2");
  EXPECT_TRUE(find_url("azure", "machine_role").starts_with("http://127.0.0.1:3/metadata/"));
  EXPECT_TRUE(find_url("gcs", "machine_role").starts_with("http://127.0.0.1:4/computeMetadata/"));
}

}  // namespace
}  // namespace cc::backup
