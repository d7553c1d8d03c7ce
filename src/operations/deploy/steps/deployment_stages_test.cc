#include "operations/deploy/steps/deployment_stages.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/hosts/fake_host.h"
#include "operations/deploy/scripts/errors.h"
#include "operations/deploy/steps/deployment_lock.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::Contains;
using testing::Not;

// A script contains all functions of its file, so its text says nothing about what it does.
MATCHER_P(Calls, function, "") {
  return arg.contains(std::string("\n") + function + " </dev/null\n");
}

std::vector<std::string> stage_names(const DesiredState& desired) {
  const Stages stages = make_deployment_stages(desired);
  std::vector<std::string> names(stages.size());
  std::ranges::transform(stages, names.begin(), &Stage::name);
  return names;
}

std::size_t stage_index(const std::vector<std::string>& names, std::string_view name) {
  EXPECT_THAT(names, Contains(name));
  return static_cast<std::size_t>(std::ranges::find(names, name) - names.begin());
}

TEST(HostOfTheLock, IsNoLostHostAndStaysWhenNodesAreRemoved) {
  Topology topology;
  topology.hosts = {{.name = "one"}, {.name = "two"}, {.name = "three"}};
  topology.app.hosts = {"one", "two", "three"};
  EXPECT_EQ(select_lock_host(topology).name, "one");
  EXPECT_EQ(select_lock_host(topology, "one").name, "two") << "failover database --lost";
  EXPECT_EQ(select_lock_host(topology, "three").name, "one");
  topology.app.hosts = {"two", "three"};
  EXPECT_EQ(select_lock_host(topology).name, "one");
}

// A host with a temporary directory instead of kDeployStateDir.
class LockTest : public testing::Test, protected HostConnection {
 protected:
  Result<ProcessResult> run(std::string_view script, const Deadline& deadline) override {
    return FakeHost(directory.path(), true).run(replace_state_dir(std::string(script), state_dir()), deadline);
  }
  Result<> upload(const Path&, const std::string&, const Deadline&) override { return {}; }
  Result<> download(const std::string&, const Path&, const Deadline&) override { return {}; }

  Result<DeploymentLock> take() { return DeploymentLock::acquire(*this, "deploy", clock); }
  std::string held_by() { return read_lock_holder(*this, {}).value(); }
  Path state_dir() const { return directory.path() / "kept"; }

  TempDirectory directory;
  SystemClock clock;
};

TEST_F(LockTest, IsHeldByOneOperation) {
  {
    const auto lock = take();
    ASSERT_TRUE(lock) << lock.error().message;
    EXPECT_TRUE(held_by().starts_with("deploy, "));
    EXPECT_EQ(take().error().code, Code::conflict);
  }
  EXPECT_EQ(held_by(), "");
}

TEST_F(LockTest, CanBeRemovedWithoutAHolder) {
  ASSERT_TRUE(make_directories(state_dir() / "lock"));
  for (const bool has_empty_file : {false, true}) {
    if (has_empty_file) ASSERT_TRUE(write_file(state_dir() / "lock" / "holder", ""));
    EXPECT_EQ(take().error().code, Code::conflict);
    EXPECT_EQ(held_by(), "an operation that has just started");
  }
  ASSERT_TRUE(force_unlock(*this, {}));
  EXPECT_EQ(held_by(), "");
  EXPECT_TRUE(take());
}

TEST_F(LockTest, ReportsWhyItCannotBeStored) {
  ASSERT_TRUE(make_directories(state_dir()));
  // No directory can be created there, as on a full disk.
  std::filesystem::create_symlink("nowhere", state_dir() / "lock");
  const auto refused = take();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_THAT(refused.error().message, testing::HasSubstr("cannot create directory"));
  EXPECT_EQ(held_by(), "");
}

TEST(Stages, BeginWithABackup) {
  const Topology topology = make_full_topology();
  const Secrets secrets = make_test_secrets();
  DesiredState desired{
      .topology = topology, .secrets = secrets, .release = make_installed_release("0.1.0-1"), .run = {}};
  EXPECT_THAT(stage_names(desired), Not(Contains("backup")));
  desired.take_backup = true;
  EXPECT_EQ(stage_names(desired).front(), "backup");
}

TEST(BackupBeforeAnUpgrade, DeletesOldOnesUnlessARollbackNeedsThem) {
  const TempDirectory directory;
  Topology topology = make_full_topology();
  topology.app.data_dir = directory.path().string();
  const Path backups_dir = directory.path() / "before-deployments";
  ASSERT_TRUE(make_directories(backups_dir));
  const auto backup_path = [&](int run) { return backups_dir / (std::to_string(run) + ".ccbackup"); };
  for (int run = 1; run <= 5; ++run) {
    ASSERT_TRUE(write_file(backup_path(run), ""));
    std::filesystem::last_write_time(backup_path(run),
                                     std::filesystem::last_write_time(backups_dir) - std::chrono::hours(10 - run));
  }
  // runuser -u USER -- PROGRAM backup create FILE
  const std::string node = "install() { :; }\nrunuser() { echo \"$CONFIG_CENTER_BACKUP_ARCHIVE\" >\"$7\"; }\n";
  const std::string action = make_backup_stage(topology, {.number = 6}, {2}).steps.front().apply_script;
  const ProcessResult result = run_process({"bash", "-eu"}, node + action, Deadline()).value();
  ASSERT_TRUE(result.succeeded()) << result.stderr_text;
  for (int run = 1; run <= 5; ++run)
    EXPECT_EQ(read_file(backup_path(run)).has_value(), run != 1 && run != 3) << run;
  EXPECT_EQ(read_file(backup_path(6)).value(), "referenced\n") << "an upgrade does not depend on the archive";
}

TEST(Stages, StartRemovedServicesAgainIfALaterStepFails) {
  const Topology topology = make_full_topology();
  const Secrets secrets = make_test_secrets();
  const Stages stages = make_deployment_stages(
      {.topology = topology, .secrets = secrets, .release = make_installed_release("0.1.0-1"), .run = {}});
  const auto again = [&](std::string_view name) {
    const auto stage = std::ranges::find(stages, name, &Stage::name);
    return stage == stages.end() ? "there is no such stage" : stage->steps.front().post_undo_script;
  };
  EXPECT_THAT(again("no longer"), Calls("start_removed_services"));
  EXPECT_EQ(again("nodes no longer"), "") << "they have left the cluster";
}

TEST(Stages, StopAddedNodesAfterTheyHaveLeftTheClusterIfALaterStepFails) {
  Topology topology = make_full_topology();
  topology.app.node_ids = {{"app1", 1}, {"app2", 2}, {"app3", 3}};
  topology.app.joined_hosts = {"app2", "app3"};
  const Secrets secrets = make_test_secrets();
  const Stages stages = make_deployment_stages(
      {.topology = topology, .secrets = secrets, .release = make_installed_release("0.1.0-1"), .run = {}});
  const std::vector<Step>& joining = std::ranges::find(stages, "joining", &Stage::name)->steps;
  EXPECT_THAT(joining.front().undo_script,
              testing::AllOf(Calls("remove_node_if_added"), testing::HasSubstr("\nnode='2'\n")));
  const std::vector<Step>& nodes = std::ranges::find(stages, "app", &Stage::name)->steps;
  ASSERT_EQ(nodes.size(), 3U);
  EXPECT_THAT(nodes[0].undo_script, Calls("stop_if_previously_inactive"));
  EXPECT_EQ(nodes[1].undo_script, "") << "one of three nodes has no majority, and could remove no node";
  EXPECT_THAT(nodes[1].post_undo_script, Calls("stop_if_previously_inactive"));
}

TEST(Stages, RestartAVoterThatWorksOnlyWhileTheOthersDo) {
  const Topology topology = make_full_topology();
  const Secrets secrets = make_test_secrets();
  const Stages stages = make_deployment_stages(
      {.topology = topology, .secrets = secrets, .release = make_installed_release("0.1.0-1"), .run = {}});
  const Step& step = std::ranges::find(stages, "app, one after the other", &Stage::name)->steps.front();
  const std::string script = wait_for_other_voters_script(topology, step.host);
  EXPECT_THAT(step.apply_script, testing::StartsWith(script));

  // `cluster status` fails if its --voters contain the node `sick`.
  const auto with_sick = [&](const std::string& sick) {
    const std::string host = "systemctl() { :; }\nrunuser() { [[ \"$*\" != *" + sick +
                             "@* ]] || { echo 'it is stalled' >&2; return 1; }; }\n";
    return run_process({"bash", "-eu"}, host + script, Deadline()).value();
  };
  const ProcessResult checked = with_sick("none"), unchecked = with_sick("1");
  EXPECT_TRUE(checked.succeeded());
  EXPECT_EQ(to_english(extract_script_messages(checked.stdout_text)), english_message(errors::OtherVotersInStep{}));
  EXPECT_TRUE(unchecked.succeeded()) << "the restart may repair it";
  EXPECT_EQ(to_english(extract_script_messages(unchecked.stdout_text)),
            english_message(errors::OtherVotersNotChecked{.faults = "it is stalled"}));
  const ProcessResult refused = with_sick("2");
  EXPECT_FALSE(refused.succeeded());
  EXPECT_THAT(to_english(script_output_to_message(refused.stderr_text)),
              testing::EndsWith(english_message(errors::OtherVotersNotInStep{.faults = "it is stalled"})));
}

// A host whose data only the new release can read: `current` is the release that a node would run.
class FailedUpgrade : public testing::Test {
 protected:
  Result<ProcessResult> run(std::string script) {
    constexpr std::string_view kSystemd =
        "systemctl() {\n"
        "  case \"$*\" in\n"
        "    *NRestarts*) echo 0 ;;\n"
        "    is-active*) [ \"$(readlink current)\" = releases/0.2.0-2 ] ;;\n"
        "    is-failed*) [ \"$(readlink current)\" != releases/0.2.0-2 ] ;;\n"
        "  esac\n"
        "}\n"
        "journalctl() { echo 'the state was written by a newer version'; }\n";
    const std::string root = directory.path().string();
    for (auto at = script.find(kInstallDir); at != std::string::npos; at = script.find(kInstallDir, at + root.size()))
      script.replace(at, kInstallDir.size(), root);
    script = std::string(kSystemd) + replace_state_dir(std::move(script), directory.path() / "kept");
    return FakeHost(directory.path(), true).run(wrap_as_root(script), {clock, clock.now() + std::chrono::minutes(1)});
  }

  TempDirectory directory;
  SystemClock clock;
};

TEST_F(FailedUpgrade, KeepsTheNewReleaseOnNodesThatThePreviousOneCannotStart) {
  const Topology topology = make_full_topology();
  const Secrets secrets = make_test_secrets();
  const Stages stages = make_deployment_stages(
      {.topology = topology, .secrets = secrets, .release = make_installed_release("0.2.0-2"), .run = {.number = 7}});
  const Step& node = std::ranges::find(stages, "app, one after the other", &Stage::name)->steps.front();
  for (const char* release : {"0.1.0-1", "0.2.0-2"}) {
    ASSERT_TRUE(make_directories(directory.path() / "releases" / release / "bin"));
    const Path program = directory.path() / "releases" / release / "bin/config-center";
    ASSERT_TRUE(write_file(program, "#!/bin/sh\nexit 0\n", 0700));
  }
  std::filesystem::create_symlink("releases/0.1.0-1", directory.path() / "current");
  const Path state_dir = directory.path() / "kept";
  ASSERT_TRUE(make_directories(state_dir / "runs/7/was-active"));
  ASSERT_TRUE(make_directories(state_dir / "started"));
  ASSERT_TRUE(write_file(state_dir / "runs/7/release", "releases/0.1.0-1\n"));
  ASSERT_TRUE(write_file(state_dir / "runs/7/was-active/config-center.service", "before"));
  ASSERT_TRUE(write_file(state_dir / "started/config-center.service", "after"));

  const auto undone = run(node.post_undo_script);
  ASSERT_TRUE(undone) << undone.error().message;
  EXPECT_FALSE(undone->succeeded()) << "the operator must see it";
  EXPECT_THAT(undone->stderr_text, testing::HasSubstr("written by a newer version"));
  EXPECT_THAT(to_english(script_output_to_message(undone->stderr_text)), HasReason("previous_release_does_not_start"));
  EXPECT_EQ(std::filesystem::read_symlink(directory.path() / "current").string(), "releases/0.2.0-2");
  EXPECT_FALSE(read_file(state_dir / "started/config-center.service")) << "the next deployment restarts it";
}

TEST(Stages, RestoreDataBeforeTheNodesStartWithoutJoiningAGroup) {
  const Topology topology = make_full_topology();
  const Secrets secrets = make_test_secrets();
  DesiredState desired{
      .topology = topology, .secrets = secrets, .release = make_installed_release("0.1.0-1"), .run = {}};
  EXPECT_LT(stage_index(stage_names(desired), "joining"), stage_index(stage_names(desired), "app"));
  desired.restore_from = DataRestore{.backup = {.host = "app1",
                                                .remote_path = "/var/lib/config-center/before-deployments/1.ccbackup",
                                                .name = "x",
                                                .revision = 7}};
  const auto names = stage_names(desired);
  EXPECT_LT(stage_index(names, "stop"), stage_index(names, "find the changes that will be lost"));
  // The release that restores also compares, with its own settings.
  EXPECT_LT(stage_index(names, "configure"), stage_index(names, "find the changes that will be lost"));
  EXPECT_LT(stage_index(names, "find the changes that will be lost"), stage_index(names, "restore the data"));
  EXPECT_EQ(stage_index(names, "restore the data") + 1, stage_index(names, "restore the archive"));
  EXPECT_EQ(stage_index(names, "restore the archive") + 1, stage_index(names, "app"));
  EXPECT_THAT(names, Not(Contains("joining")));
}

TEST(Stages, RestoreOnEmptyHostsOnlyAfterTheInstallation) {
  const Topology topology = make_full_topology();
  const Secrets secrets = make_test_secrets();
  DesiredState desired{
      .topology = topology, .secrets = secrets, .release = make_installed_release("0.1.0-1"), .run = {}};
  desired.restore_from =
      DataRestore{.backup = {}, .local_file = "x.ccbackup", .present = DataRestore::Present::in_any_later_backup};
  const auto names = stage_names(desired);
  EXPECT_LT(stage_index(names, "install"), stage_index(names, "upload the backup to all nodes"));
  EXPECT_LT(stage_index(names, "database"), stage_index(names, "restore the archive"));
  EXPECT_THAT(names, Not(Contains("download the backup")));
  EXPECT_LT(stage_index(names, "upload the backup to all nodes"),
            stage_index(names, "find the changes that will be lost"));
}

}  // namespace
}  // namespace cc::deploy
