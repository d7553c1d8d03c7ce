#include "operations/deploy/files/secret_rotation.h"

#include <gtest/gtest.h>

#include "operations/deploy/files/secrets.h"
#include "operations/deploy/test_installation.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

class RotationOfSecrets : public testing::Test {
 protected:
  using UsedAndAccepted = std::pair<std::string, std::string>;

  // As a command that starts now would deploy them.
  UsedAndAccepted deployed() const {
    const Secrets secrets = keep_secrets(folder.path()).value();
    return {secrets.jwt, secrets.jwt_also};
  }

  const TempDirectory folder = TempDirectory::make().value();
  const SecretRotation rotation{folder.path(), "jwt"};
  const std::string old = deployed().first;
  const Wall now{1000h};
};

TEST_F(RotationOfSecrets, AcceptsTheNewOneThenUsesItThenDropsTheOldOne) {
  EXPECT_FALSE(rotation.advance(now, 0h).value());
  ASSERT_TRUE(rotation.begin());
  const std::string fresh = deployed().second;
  EXPECT_EQ(fresh.size(), old.size());
  EXPECT_NE(fresh, old);
  ASSERT_TRUE(rotation.begin());
  EXPECT_EQ(deployed(), UsedAndAccepted(old, fresh)) << "a repeated command continues";
  EXPECT_TRUE(rotation.advance(now, 0h).value());
  ASSERT_TRUE(rotation.begin());
  EXPECT_EQ(deployed(), UsedAndAccepted(fresh, old));
  EXPECT_TRUE(rotation.advance(now, 0h).value());
  EXPECT_EQ(deployed(), UsedAndAccepted(fresh, ""));
}

TEST_F(RotationOfSecrets, KeepsTheOldOneUntilItsLastTokenHasExpired) {
  ASSERT_TRUE(rotation.begin());
  EXPECT_TRUE(rotation.advance(now, 24h).value());
  EXPECT_FALSE(rotation.advance(now + 5h, 24h).value()) << "some nodes have signed with it until now";
  EXPECT_FALSE(rotation.advance(now + 28h, 24h).value());
  EXPECT_EQ(deployed().second, old);
  EXPECT_TRUE(rotation.advance(now + 29h, 24h).value());
  EXPECT_EQ(deployed().second, "");
}

TEST_F(RotationOfSecrets, StaysInItsPhaseIfItIsInterruptedBetweenTwoFiles) {
  ASSERT_TRUE(rotation.begin());
  const UsedAndAccepted announced = deployed();
  ASSERT_TRUE(write_file(folder.path() / "jwt.previous", old));
  ASSERT_TRUE(write_file(folder.path() / "jwt.until", "1970-01-01T00:00:00Z"));  // of the rotation before
  EXPECT_EQ(deployed(), announced);
  EXPECT_TRUE(rotation.advance(now, 24h).value());
  EXPECT_FALSE(rotation.advance(now, 24h).value());
  EXPECT_EQ(deployed(), UsedAndAccepted(announced.second, old));
}

TEST_F(RotationOfSecrets, GivesTheNodesTheOtherSecretsInFilesOfTheirOwn) {
  const Topology topology = whole_topology();
  Secrets secrets = test_secrets();
  secrets.raft_also = "otherRaftSecret";
  secrets.jwt_also = "otherJwtSecret";
  const RenderedFiles files = app_files(topology, secrets, topology.host("app1"));
  EXPECT_EQ(file_at(files, "/etc/config-center/secrets/raft.previous_secret").content, "otherRaftSecret\n");
  EXPECT_EQ(file_at(files, "/etc/config-center/secrets/security.previous_jwt_secret").content, "otherJwtSecret\n");
}

}  // namespace
}  // namespace cc::deploy
