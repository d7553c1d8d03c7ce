#include "operations/deploy/files/secrets.h"

#include <sys/stat.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/test_errors.h"

namespace cc::deploy {
namespace {

unsigned file_mode(const Path& path) {
  struct stat about{};
  EXPECT_EQ(::stat(path.c_str(), &about), 0);
  return about.st_mode & 0777u;
}

TEST(Secrets, AreCreatedOnceAndKept) {
  const TempDirectory directory;
  const Path secrets_dir = directory.path() / "secrets";
  const Secrets first = load_or_create_secrets(secrets_dir).value(),
                again = load_or_create_secrets(secrets_dir).value();
  EXPECT_EQ(first.raft_secret, again.raft_secret);
  EXPECT_EQ(first.raft_secret.size(), 40u);
  EXPECT_EQ(first.vrrp_password.size(), 8u);
  EXPECT_NE(first.raft_secret, first.jwt_secret);
  EXPECT_EQ(file_mode(secrets_dir), 0700u);
  EXPECT_EQ(file_mode(secrets_dir / "raft"), 0600u);
}

TEST(Secrets, PreferThoseOfTheOperator) {
  const TempDirectory directory;
  ASSERT_TRUE(load_or_create_secrets(directory.path()));
  const std::string own(50, 'x');
  ASSERT_TRUE(write_file(directory.path() / "database", own + "\n", 0600));
  EXPECT_EQ(load_or_create_secrets(directory.path())->database_password, own);
}

TEST(Secrets, RejectShortOnesAndThoseThatDoNotFitInAFile) {
  const TempDirectory directory;
  ASSERT_TRUE(load_or_create_secrets(directory.path()));
  ASSERT_TRUE(write_file(directory.path() / "database", "short", 0600));
  EXPECT_THAT(load_or_create_secrets(directory.path()).error(), HasReason("deploy_secret_too_short", {{"needed", 40}}));
  ASSERT_TRUE(write_file(directory.path() / "database", std::string(40, '"'), 0600));
  EXPECT_THAT(load_or_create_secrets(directory.path()).error(), HasReason("deploy_secret_characters"));
  ASSERT_TRUE(write_file(directory.path() / "database", std::string(40, 'x'), 0600));
  ASSERT_TRUE(write_file(directory.path() / "vrrp", std::string(9, 'x'), 0600));
  EXPECT_THAT(load_or_create_secrets(directory.path()).error(),
              HasReason("deploy_secret_wrong_length", {{"needed", 8}}));
}

}  // namespace
}  // namespace cc::deploy
