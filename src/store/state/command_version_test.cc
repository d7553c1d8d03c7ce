// Tests of rolling upgrades. kUpgradeTestCommandVersion stands for the next release.
#include "store/state/command_version.h"

#include "base/test_errors.h"
#include "store/state/apply/apply_context.h"
#include "store/state/next_release_fixture.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

// `state` belongs to a node of the next release, in a cluster that this release has created.
class RollingUpgrade : public StateTest {
 protected:
  RollingUpgrade() : StateTest({.supported_command_version = kUpgradeTestCommandVersion}) {}

  std::unique_ptr<State> empty_state(std::uint32_t known_version) {
    return State::open(directory.path() / "other.db", {.supported_command_version = known_version}).value();
  }
  Path snapshot() {
    Path copy = directory.path() / "snapshot.db";
    EXPECT_TRUE(state->begin_snapshot().value()->write_to(copy));
    return copy;
  }
};

TEST_F(RollingUpgrade, RaisesTheVersionButNeverLowersIt) {
  EXPECT_EQ(state->applied_position().command_version, kLatestCommandVersion);
  for (const std::uint32_t version : {kUpgradeTestCommandVersion, kLatestCommandVersion}) {
    apply(commands.raise_command_version(version));
    EXPECT_EQ(commit().command_version, kUpgradeTestCommandVersion);
  }
  reopen();
  EXPECT_EQ(state->applied_position().command_version, kUpgradeTestCommandVersion);
}

TEST_F(RollingUpgrade, OpensGatesByTheVersionOfTheGroupNotOfTheNode) {
  const auto has_version = [&](std::uint32_t version) {
    Database database(file, Database::OpenMode::read);
    ApplyState cursor = read_dry_run_apply_state(database);
    const log::Command command;
    return ApplyContext(database, cursor, options_, command).supports_command_version(version);
  };
  EXPECT_TRUE(has_version(kLatestCommandVersion));
  EXPECT_FALSE(has_version(kUpgradeTestCommandVersion));
  run_ok(commands.raise_command_version(kUpgradeTestCommandVersion));
  EXPECT_TRUE(has_version(kUpgradeTestCommandVersion));
}

TEST_F(RollingUpgrade, CanBeUndoneOnlyUntilTheVersionIsRaised) {
  state.reset();
  EXPECT_TRUE(State::open(file));
  reopen();
  run_ok(commands.raise_command_version(kUpgradeTestCommandVersion));
  state.reset();
  const auto opened = State::open(file);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Code::corruption);
  EXPECT_THAT(opened.error(), HasReason("state_commands_too_new"));
}

TEST_F(RollingUpgrade, SendsSnapshotsToOldNodesUntilTheVersionIsRaised) {
  const auto old = empty_state(kLatestCommandVersion);
  ASSERT_TRUE(old->restore(snapshot()));
  EXPECT_EQ(old->compute_checksum().value(), checksum());
}

TEST_F(RollingUpgrade, SendsSnapshotsOnlyToNewNodesAfterwards) {
  run_ok(commands.raise_command_version(kUpgradeTestCommandVersion));
  const Path copy = snapshot();
  const auto refused = empty_state(kLatestCommandVersion)->restore(copy);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasReason("state_commands_too_new"));
  const auto upgraded = empty_state(kUpgradeTestCommandVersion);
  ASSERT_TRUE(upgraded->restore(copy));
  EXPECT_EQ(upgraded->applied_position().command_version, kUpgradeTestCommandVersion);
}

// The old release can find such a command in its own log, if the next one had stored it but not yet applied it.
TEST_F(RollingUpgrade, StopsAnOldNodeAtTheCommandThatSetsTheVersion) {
  log::Command first = commands.initialize_cluster();
  first.mutable_initialize_cluster()->set_version(kUpgradeTestCommandVersion);
  for (const log::Command& command : {first, commands.raise_command_version(kUpgradeTestCommandVersion)}) {
    const auto applied = empty_state(kLatestCommandVersion)->apply(1, command.SerializeAsString());
    ASSERT_FALSE(applied);
    EXPECT_THAT(applied.error(), HasReason("command_unknown"));
  }
}

}  // namespace
}  // namespace cc::state
