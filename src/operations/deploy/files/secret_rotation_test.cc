#include "operations/deploy/files/secret_rotation.h"

#include <gtest/gtest.h>

#include "operations/deploy/files/secrets.h"
#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

class SecretRotationTest : public testing::Test {
 protected:
  using UsedAndAccepted = std::pair<std::string, std::string>;

  // As a command that starts now would deploy them.
  UsedAndAccepted deployed() const {
    const Secrets secrets = load_or_create_secrets(directory.path()).value();
    return {secrets.jwt_secret, secrets.secondary_jwt_secret};
  }

  const TempDirectory directory = TempDirectory::create().value();
  const SecretRotation rotation{directory.path(), "jwt"};
  const std::string old = deployed().first;
  const Timestamp now{1000h};
};

TEST_F(SecretRotationTest, AcceptsTheNewOneThenUsesItThenDropsTheOldOne) {
  EXPECT_FALSE(rotation.advance(now, 0h).value());
  ASSERT_TRUE(rotation.start());
  const std::string fresh = deployed().second;
  EXPECT_EQ(fresh.size(), old.size());
  EXPECT_NE(fresh, old);
  ASSERT_TRUE(rotation.start());
  EXPECT_EQ(deployed(), UsedAndAccepted(old, fresh)) << "a repeated command continues";
  EXPECT_TRUE(rotation.advance(now, 0h).value());
  ASSERT_TRUE(rotation.start());
  EXPECT_EQ(deployed(), UsedAndAccepted(fresh, old));
  EXPECT_TRUE(rotation.advance(now, 0h).value());
  EXPECT_EQ(deployed(), UsedAndAccepted(fresh, ""));
}

TEST_F(SecretRotationTest, KeepsTheOldOneUntilItsLastTokenHasExpired) {
  ASSERT_TRUE(rotation.start());
  EXPECT_TRUE(rotation.advance(now, 24h).value());
  EXPECT_FALSE(rotation.advance(now + 5h, 24h).value()) << "some nodes have signed with it until now";
  EXPECT_FALSE(rotation.advance(now + 28h, 24h).value());
  EXPECT_EQ(deployed().second, old);
  EXPECT_TRUE(rotation.advance(now + 29h, 24h).value());
  EXPECT_EQ(deployed().second, "");
}

TEST_F(SecretRotationTest, StaysInItsPhaseIfItIsInterruptedBetweenTwoFiles) {
  ASSERT_TRUE(rotation.start());
  const UsedAndAccepted announced = deployed();
  ASSERT_TRUE(write_file(directory.path() / "jwt.previous", old));
  ASSERT_TRUE(write_file(directory.path() / "jwt.until", "1970-01-01T00:00:00Z"));  // of the rotation before
  EXPECT_EQ(deployed(), announced);
  EXPECT_TRUE(rotation.advance(now, 24h).value());
  EXPECT_FALSE(rotation.advance(now, 24h).value());
  EXPECT_EQ(deployed(), UsedAndAccepted(announced.second, old));
}

TEST_F(SecretRotationTest, GivesTheNodesTheOtherSecretsInFilesOfTheirOwn) {
  const Topology topology = make_full_topology();
  Secrets secrets = make_test_secrets();
  secrets.secondary_raft_secret = "otherRaftSecret";
  secrets.secondary_jwt_secret = "otherJwtSecret";
  const RenderedFiles files = render_node_files(topology, secrets, topology.host("app1"));
  EXPECT_EQ(get_file(files, "/etc/config-center/secrets/raft.previous_secret").content, "otherRaftSecret\n");
  EXPECT_EQ(get_file(files, "/etc/config-center/secrets/security.previous_jwt_secret").content, "otherJwtSecret\n");
}

}  // namespace
}  // namespace cc::deploy
