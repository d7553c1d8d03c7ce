// Tests gray releases in the state: the changes for the views, and what ends gray releases.
#include "model/gray.h"
#include "store/state/restore/restore.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/inspect_file.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class ApplyGray : public StateTest {
 protected:
  ApplyGray() {
    checks_views_ = true;
    run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  }

  log::Command put(const std::string& name, std::uint32_t percent, const std::string& content = "") {
    log::Command command = commands.make_command();
    auto& op = *command.mutable_put_gray_release();
    set_address(*op.mutable_address(), kTestConfigAddress);
    op.set_name(name);
    op.set_share(percent * 100);
    if (content.empty()) return command;
    auto& item = *op.mutable_content();
    item.set_format("yaml");
    item.set_content(content);
    item.set_md5(md5_hex(content));
    item.set_sha256(sha256_hex(content));
    return command;
  }
  log::Command end(const std::string& name, bool promote) {
    log::Command command = commands.make_command();
    auto& op = *command.mutable_end_gray_release();
    set_address(*op.mutable_address(), kTestConfigAddress);
    op.set_name(name);
    op.set_promote(promote);
    return command;
  }
  log::Command step(const GrayRelease& gray) {
    log::Command command = commands.make_command();
    auto& op = *command.mutable_step_gray_release();
    set_address(*op.mutable_address(), kTestConfigAddress);
    op.set_name(gray.name);
    op.set_revision(gray.revision);
    return command;
  }
  // The revisions with which 100 instances got their content.
  std::vector<Revision> revisions() const {
    const ReleasePtr main = find_release(kTestConfigAddress);
    std::vector<Revision> all;
    for (int i = 0; i < 100; ++i) {
      const InstanceIdentity who = make_instance_identity("shop-" + std::to_string(i), "", "");
      all.push_back(main->gray_releases ? main->gray_releases->select_release(main, who)->revision : main->revision);
    }
    return all;
  }
  std::vector<GrayRelease> all() const { return queries.list_gray_releases(kTestConfigAddress, false, {}).value(); }
  // The content that instance `i` gets after a restart.
  std::string instance_content(int i) const {
    const ReleasePtr main = find_release(kTestConfigAddress);
    const InstanceIdentity who = make_instance_identity("shop-" + std::to_string(i), "", "");
    return main->gray_releases ? main->gray_releases->select_release(main, who)->content.unchecked_bytes()
                               : main->content.unchecked_bytes();
  }
  int count(const std::string& content) const {
    int found = 0;
    for (int i = 0; i < 100; ++i)
      found += instance_content(i) == content ? 1 : 0;
    return found;
  }
};

TEST_F(ApplyGray, NotifiesViewsAndIsRestoredAfterARestart) {
  const Revision published = find_release(kTestConfigAddress)->revision;
  apply(put("canary", 20, "a: 2\n"));
  const ChangeSet changes = commit();
  ASSERT_EQ(changes.events.size(), 1u);
  EXPECT_EQ(changes.events[0].revision, revision());
  EXPECT_EQ(changes.events[0].release->revision, published) << "what is published stays";
  EXPECT_EQ(changes.events[0].release->gray_releases->last_change_revision(), revision());
  reopen();
  EXPECT_NEAR(count("a: 2\n"), 20, 2);
  EXPECT_EQ(find_release(kTestConfigAddress)->revision, published);
  EXPECT_EQ(queries.list_releases(make_address(kTestConfigAddress), {}).value().items.size(), 1u)
      << "the history has what was published";
}

TEST_F(ApplyGray, KeepsTeamsFromTakingTheNameOfAnApplicationInItsRule) {
  log::Command start = put("canary", 100, "a: 2\n");
  start.mutable_put_gray_release()->mutable_rule()->add_labels("application=billing");
  run_ok(start);
  log::Command create = commands.make_command();
  create.mutable_put_application()->set_name("billing");
  create.mutable_put_application()->set_create_only(true);
  EXPECT_THAT(run(create), IsRejected(Code::permission_denied));
}

TEST_F(ApplyGray, ContinuesBesideANewRelease) {
  run_ok(put("canary", 20, "a: 2\n"));
  run_ok(commands.publish(kTestConfigAddress, "a: 3\n"));
  EXPECT_NEAR(count("a: 2\n"), 20, 2);
  EXPECT_NEAR(count("a: 3\n"), 80, 2);
}

// Else more and more instances would lose what was published last, for example a hotfix.
TEST_F(ApplyGray, IsNotExtendedAfterALaterPublish) {
  log::Command command = put("canary", 20, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      serialize(GraySteps{.shares = {kGraySlotCount}, .interval = std::chrono::minutes(1)}));
  run_ok(command);
  run_ok(commands.publish(kTestConfigAddress, "a: 3\n"));
  EXPECT_THAT(run(step(all().front())), IsRejected(Code::conflict));
  EXPECT_THAT(run(put("canary", 50)), IsRejected(Code::conflict));
  EXPECT_NEAR(count("a: 3\n"), 80, 2);
  run_ok(put("canary", 10));
  EXPECT_NEAR(count("a: 3\n"), 90, 2) << "fewer are possible";
  run_ok(put("canary", 50, "a: 4\n"));
  EXPECT_NEAR(count("a: 4\n"), 50, 2) << "new content is made of the newest version";
}

TEST_F(ApplyGray, ReachesMoreInstancesOnlyAfterACheckWithTheLatestSchema) {
  log::Command start = put("canary", 20, "a: 2\n");
  start.mutable_put_gray_release()->set_steps(
      serialize(GraySteps{.shares = {kGraySlotCount}, .interval = std::chrono::minutes(1)}));
  run_ok(start);
  log::Command schema = commands.make_command();
  schema.mutable_put_schema()->set_pattern(kTestConfigAddress);
  schema.mutable_put_schema()->set_content("{}");
  const Revision saved = run_ok(schema).revision();
  log::Command labelled = put("canary", 20);
  labelled.mutable_put_gray_release()->mutable_rule()->add_labels("blue");
  for (const log::Command& command : {put("canary", 50), labelled, step(all().front()), end("canary", true)})
    EXPECT_EQ(run(command).details(), R"({"outdated":true})");
  run_ok(put("canary", 10));
  log::Command checked = put("canary", 50);
  checked.mutable_put_gray_release()->set_schema_revision(saved);
  run_ok(checked);
}

TEST_F(ApplyGray, GivesAFirstStepOnlyToItsMembersAndKeepsThemInTheNext) {
  const auto choose = [&](const std::string& name) {
    log::Command command = step(all().front());
    command.mutable_step_gray_release()->mutable_members()->add_names(name);
    run_ok(command);
  };
  log::Command start = put("canary", 0, "a: 2\n");
  start.mutable_put_gray_release()->clear_share();
  start.mutable_put_gray_release()->set_steps(serialize(GraySteps::defaults()));
  run_ok(start);
  EXPECT_EQ(count("a: 2\n"), 0);
  choose("shop-3");
  choose("shop-7");
  EXPECT_EQ(count("a: 2\n"), 1);
  EXPECT_THAT(all().front().steps.tried_members, testing::ElementsAre("shop-3"));
  run_ok(step(all().front()));
  EXPECT_EQ(instance_content(7), "a: 2\n");
  EXPECT_NEAR(count("a: 2\n"), 11, 2);
  choose("shop-9");
  EXPECT_EQ(count("a: 2\n"), 1);
  EXPECT_EQ(all().front().steps.shares, GraySteps::defaults().shares) << "the percentage is the next step again";
}

TEST_F(ApplyGray, BecomesTheNextReleaseWhenPromoted) {
  run_ok(put("canary", 20, "a: 2\n"));
  const log::Outcome outcome = run_ok(end("canary", true));
  ASSERT_EQ(outcome.published_size(), 1);
  EXPECT_EQ(outcome.published(0).release_number(), 2u);
  EXPECT_EQ(count("a: 2\n"), 100);
  EXPECT_THAT(all(), testing::IsEmpty());
  EXPECT_EQ(audit_records()[0].action, "gray.promote");
  EXPECT_EQ(audit_records()[0].target, kTestConfigAddress);
  run_ok(commands.publish(kTestConfigAddress, "a: 3\n"));
  EXPECT_EQ(find_release(kTestConfigAddress)->gray_releases, nullptr) << "nothing is left of it";
}

TEST_F(ApplyGray, EndsWhenAbandoned) {
  run_ok(put("canary", 20, "a: 2\n"));
  run_ok(end("canary", false));
  EXPECT_EQ(count("a: 1\n"), 100);
  EXPECT_NE(find_release(kTestConfigAddress)->gray_releases, nullptr) << "those who had it are to be told";
  run_ok(commands.publish(kTestConfigAddress, "a: 3\n"));
  EXPECT_EQ(find_release(kTestConfigAddress)->gray_releases, nullptr);
  EXPECT_THAT(run(end("canary", false)), IsRejected(Code::not_found));
}

TEST_F(ApplyGray, EndsWhenItsConfigIsDeleted) {
  run_ok(put("canary", 20, "a: 2\n"));
  run_ok(commands.delete_config(kTestConfigAddress));
  EXPECT_THAT(all(), testing::IsEmpty());
  EXPECT_EQ(find_release(kTestConfigAddress)->gray_releases, nullptr);
  EXPECT_EQ(audit_records({.action = "gray.abandon"}).size(), 1u);
  EXPECT_THAT(run(put("canary", 20, "a: 2\n")), IsRejected(Code::not_found));
}

TEST_F(ApplyGray, RejectsAnOutdatedRevision) {
  log::Command command = put("canary", 20, "a: 2\n");
  command.mutable_put_gray_release()->mutable_expected()->set_revision(0);
  run_ok(command);
  command = put("canary", 30, "a: 3\n");
  command.mutable_put_gray_release()->mutable_expected()->set_revision(0);
  EXPECT_THAT(run(command), IsRejected(Code::conflict));
  command = put("canary", 30);
  command.mutable_put_gray_release()->mutable_expected()->set_revision(1);
  EXPECT_THAT(run(command), IsRejected(Code::conflict));
  EXPECT_THAT(run(put("other", 10)), IsRejected(Code::not_found)) << "without content";
  EXPECT_THAT(run(put("other", 90, "a: 3\n")), IsRejected(Code::conflict)) << "80 % are left";
  run_ok(put("canary", 30));
  EXPECT_NEAR(count("a: 2\n"), 30, 2);
}

TEST_F(ApplyGray, TakesEachStepOnce) {
  log::Command command = put("canary", 5, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      serialize(GraySteps{.shares = {2500, 10'000}, .interval = std::chrono::minutes(30), .promote = true}));
  run_ok(command);
  const GrayRelease before = all().front();
  EXPECT_EQ(before.due_at, before.started_at + std::chrono::minutes(30));
  run_ok(step(before));
  const GrayRelease after = all().front();
  EXPECT_EQ(after.rule.slot_count(), 2500u);
  run_ok(step(before));  // a leader with an old state has proposed it
  EXPECT_EQ(all().front().revision, after.revision);
  run_ok(step(after));
  EXPECT_EQ(all().front().rule.slot_count(), kGraySlotCount);
  EXPECT_THAT(all().front().steps.shares, testing::IsEmpty());
  EXPECT_NE(all().front().due_at, Timestamp{}) << "then it is promoted";
}

TEST_F(ApplyGray, RestartsTheWaitingTimeAfterAManualChange) {
  log::Command command = put("canary", 5, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      serialize(GraySteps{.shares = {2500, 10'000}, .interval = std::chrono::minutes(30)}));
  run_ok(command);
  for (log::Command change : {put("canary", 10), put("canary", 10, "a: 3\n")}) {
    const Timestamp changed = all().front().due_at - std::chrono::minutes(1);
    change.set_time_ms(changed.time_since_epoch().count());
    run_ok(change);
    EXPECT_EQ(all().front().due_at, changed + std::chrono::minutes(30));
  }
  const Timestamp due = all().front().due_at;
  run_ok(put("canary", 5));
  EXPECT_EQ(all().front().due_at, due) << "no instance has got anything new";
}

TEST_F(ApplyGray, WaitsIfTooFewInstancesRemainForTheNextStep) {
  log::Command command = put("canary", 5, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      serialize(GraySteps{.shares = {9000}, .interval = std::chrono::minutes(1)}));
  run_ok(command);
  run_ok(put("other", 20, "a: 3\n"));
  run_ok(step(all().front()));
  EXPECT_TRUE(all().front().paused);
  EXPECT_THAT(all().front().problem, testing::HasSubstr("too few instances for the next step, 90 %"));
  EXPECT_EQ(all().front().rule.slot_count(), 500u);
}

TEST_F(ApplyGray, StartsWithTheFirstStep) {
  const std::string steps = serialize(GraySteps{.shares = {500, 2500, 10'000}, .interval = std::chrono::minutes(30)});
  log::Command command = put("canary", 30, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(steps);
  EXPECT_THAT(run(command), IsRejected(Code::invalid_argument)) << "30 % are more than the first step";
  command = put("canary", 0, "a: 2\n");
  command.mutable_put_gray_release()->clear_share();
  command.mutable_put_gray_release()->set_steps(steps);
  run_ok(command);
  EXPECT_EQ(all().front().rule.slot_count(), 500u);
  EXPECT_THAT(all().front().steps.shares, testing::ElementsAre(2500u, 10'000u));
  run_ok(put("canary", 50));
  EXPECT_THAT(all().front().steps.shares, testing::ElementsAre(10'000u)) << "25 % are reached";
  run_ok(put("canary", 100));
  EXPECT_EQ(all().front().due_at, Timestamp{});
}

// For example after a publish, so that the gray release can be extended again.
TEST_F(ApplyGray, DoesNotNotifyInstancesWhenItGetsTheSameContentAgain) {
  run_ok(put("canary", 20, "a: 2\n"));
  run_ok(commands.publish(kTestConfigAddress, "a: 3\n"));
  const auto before = revisions();
  apply(put("canary", 20, "a: 2\n"));
  const ChangeSet changes = commit();
  EXPECT_EQ(revisions(), before);
  ASSERT_EQ(changes.events.size(), 1u);
  EXPECT_EQ(changes.events[0].release->gray_releases->last_change_revision(), revision())
      << "the views replace what they have";
  EXPECT_EQ(changes.events[0].release->gray_releases->find("canary")->number, 2u);
  run_ok(put("canary", 50));
}

TEST_F(ApplyGray, DoesNotNotifyInstancesThatGetTheSameContentFromAnotherOne) {
  run_ok(put("canary", 20, "a: 2\n"));
  log::Command blue = put("blue", 100, "a: 2\n");
  blue.mutable_put_gray_release()->mutable_rule()->add_addresses("10.0.0.0/8");
  const ReleasePtr main = find_release(kTestConfigAddress);
  std::vector<InstanceIdentity> have;
  for (int i = 0; i < 100; ++i) {
    const InstanceIdentity who = make_instance_identity("", "", "10.0.0." + std::to_string(i));
    if (main->gray_releases->select_release(main, who)->content.unchecked_bytes() == "a: 2\n") have.push_back(who);
  }
  ASSERT_FALSE(have.empty());
  run_ok(blue);
  const ReleasePtr now = find_release(kTestConfigAddress);
  for (const InstanceIdentity& who : have) {
    EXPECT_EQ(now->gray_releases->select_release(now, who)->gray_name, "blue");
    EXPECT_EQ(now->gray_releases->select_release(now, who)->revision,
              main->gray_releases->select_release(main, who)->revision);
  }
}

TEST_F(ApplyGray, DoesNotNotifyInstancesWhenItEndsWithThePublishedContent) {
  run_ok(put("canary", 20, "a: 2\n"));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  const auto before = revisions();
  run_ok(end("canary", false));
  EXPECT_EQ(revisions(), before);
}

TEST_F(ApplyGray, NotifiesAllInstancesAfterARestore) {
  run_ok(put("canary", 20, "a: 2\n"));
  const AppliedPosition earlier = state->applied_position();
  const Path backup = directory.path() / "backup.db";
  ASSERT_TRUE(state->begin_snapshot().value()->write_to(backup));
  run_ok(put("canary", 20, "a: 4\n"));  // instances have received it
  const ChangesSinceBackup since = compute_changes_since_backup(file, earlier, Timestamp{}).value();
  ASSERT_EQ(since.config_changes.size(), 1u);
  ASSERT_TRUE(
      restore_state(backup, {.post_backup_changes = RestoreOptions::PostBackupChanges::known, .known_changes = since}));
  const auto restored = read_configs_from_file(backup, kTestConfigAddress).value();
  ASSERT_EQ(restored.size(), 1u);
  ASSERT_TRUE(state->restore(backup));
  const ReleasePtr main = find_release(kTestConfigAddress);
  for (int i = 0; i < 20; ++i) {
    const InstanceIdentity who = make_instance_identity("shop-" + std::to_string(i), "", "");
    EXPECT_GT(main->gray_releases->select_release(main, who)->revision, since.revision);
  }
}

TEST_F(ApplyGray, DerivesTheHistoryAgainInARestore) {
  run_ok(put("canary", 20, "a: 2\n"));
  const Path backup = directory.path() / "backup.db";
  ASSERT_TRUE(state->begin_snapshot().value()->write_to(backup));
  Database(backup, Database::OpenMode::write).execute("DELETE FROM gray_release");  // as 1.1.0 could
  const ChangesSinceBackup none = compute_changes_since_backup(file, state->applied_position(), Timestamp{}).value();
  ASSERT_TRUE(
      restore_state(backup, {.post_backup_changes = RestoreOptions::PostBackupChanges::known, .known_changes = none}));
  ASSERT_TRUE(state->restore(backup));
  const ReleasePtr main = find_release(kTestConfigAddress);
  EXPECT_EQ(main->load_error, nullptr);
  ASSERT_NE(main->gray_releases, nullptr);
  EXPECT_THAT(main->gray_releases->contents(), testing::IsEmpty());
}

TEST_F(ApplyGray, PausesAutomaticStepsAfterARestoreAndRecordsIt) {
  log::Command command = put("canary", 20, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      serialize(GraySteps{.shares = {kGraySlotCount}, .interval = std::chrono::minutes(1)}));
  run_ok(command);
  const Path backup = directory.path() / "backup.db";
  ASSERT_TRUE(state->begin_snapshot().value()->write_to(backup));
  ASSERT_TRUE(restore_state(backup, {}));
  ASSERT_TRUE(state->restore(backup));
  EXPECT_TRUE(all().front().paused);
  AuditFilter filter;
  filter.action = "gray.change";
  const std::vector<AuditRecord> recorded = audit_records(filter);
  ASSERT_EQ(recorded.size(), 1u);
  EXPECT_THAT(recorded.front().after_json, testing::HasSubstr("restored from a backup"));
}

TEST_F(ApplyGray, PreventsASecretConfigWithPlainTextContent) {
  run_ok(put("canary", 20, "a: 2\n"));
  const auto publish_secret = [&] {
    log::Command command = commands.publish(kTestConfigAddress, "a: 3\n");
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
    return command;
  };
  EXPECT_THAT(run(publish_secret()), IsRejected(Code::conflict));
  run_ok(end("canary", false));
  run_ok(publish_secret());
}

}  // namespace
}  // namespace cc::state
