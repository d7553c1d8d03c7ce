// Tests gray releases in the state: the changes for the views, and what ends gray releases.
#include "model/gray.h"
#include "store/state/sqlite/inspect_file.h"
#include "store/state/sqlite/restore.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class ApplyGray : public StateTest {
 protected:
  ApplyGray() { done(commands.publish(kKey, "a: 1\n")); }

  log::Command put(const std::string& name, std::uint32_t percent, const std::string& content = "") {
    log::Command command = commands.make();
    auto& what = *command.mutable_put_gray_release();
    set_key(*what.mutable_key(), kKey);
    what.set_name(name);
    what.set_share(percent * 100);
    if (content.empty()) return command;
    auto& one = *what.mutable_content();
    one.set_format("yaml");
    one.set_content(content);
    one.set_md5(md5_hex(content));
    one.set_sha256(sha256_hex(content));
    return command;
  }
  log::Command end(const std::string& name, bool promote) {
    log::Command command = commands.make();
    auto& what = *command.mutable_end_gray_release();
    set_key(*what.mutable_key(), kKey);
    what.set_name(name);
    what.set_promote(promote);
    return command;
  }
  log::Command step(const GrayRelease& gray) {
    log::Command command = commands.make();
    auto& what = *command.mutable_step_gray_release();
    set_key(*what.mutable_key(), kKey);
    what.set_name(gray.name);
    what.set_revision(gray.revision);
    return command;
  }
  // The revisions with which 100 instances got their content.
  std::vector<Revision> revisions() const {
    const ReleasePtr main = release(kKey);
    std::vector<Revision> all;
    for (int i = 0; i < 100; ++i) {
      const InstanceIdentity who = identify("shop-" + std::to_string(i), "", "");
      all.push_back(main->gray ? main->gray->release_for(main, who)->revision : main->revision);
    }
    return all;
  }
  std::vector<GrayRelease> all() const { return queries.gray_releases(kKey, false, {}).value(); }
  // The content that instance `i` gets after a restart.
  std::string content_of(int i) const {
    const ReleasePtr main = release(kKey);
    const InstanceIdentity who = identify("shop-" + std::to_string(i), "", "");
    return main->gray ? main->gray->release_for(main, who)->content.unguarded() : main->content.unguarded();
  }
  int count(const std::string& content) const {
    int found = 0;
    for (int i = 0; i < 100; ++i)
      found += content_of(i) == content ? 1 : 0;
    return found;
  }
};

TEST_F(ApplyGray, NotifiesViewsAndIsRestoredAfterARestart) {
  const Revision published = release(kKey)->revision;
  apply(put("canary", 20, "a: 2\n"));
  const Changes changes = commit();
  ASSERT_EQ(changes.events.size(), 1u);
  EXPECT_EQ(changes.events[0].revision, revision());
  EXPECT_EQ(changes.events[0].release->revision, published) << "what is published stays";
  EXPECT_EQ(changes.events[0].release->gray->changed(), revision());
  reopen();
  EXPECT_NEAR(count("a: 2\n"), 20, 2);
  EXPECT_EQ(release(kKey)->revision, published);
  EXPECT_EQ(queries.history(key(kKey), {}).value().items.size(), 1u) << "the history has what was published";
}

TEST_F(ApplyGray, ContinuesBesideANewRelease) {
  done(put("canary", 20, "a: 2\n"));
  done(commands.publish(kKey, "a: 3\n"));
  EXPECT_NEAR(count("a: 2\n"), 20, 2);
  EXPECT_NEAR(count("a: 3\n"), 80, 2);
}

// Else more and more instances would lose what was published last, for example a hotfix.
TEST_F(ApplyGray, IsNotExtendedAfterALaterPublish) {
  log::Command command = put("canary", 20, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      to_text(GraySteps{.shares = {kSlots}, .every = std::chrono::minutes(1)}));
  done(command);
  done(commands.publish(kKey, "a: 3\n"));
  EXPECT_THAT(run(step(all().front())), IsRefused(Code::conflict));
  EXPECT_THAT(run(put("canary", 50)), IsRefused(Code::conflict));
  EXPECT_NEAR(count("a: 3\n"), 80, 2);
  done(put("canary", 10));
  EXPECT_NEAR(count("a: 3\n"), 90, 2) << "fewer are possible";
  done(put("canary", 50, "a: 4\n"));
  EXPECT_NEAR(count("a: 4\n"), 50, 2) << "new content is made of the newest version";
}

TEST_F(ApplyGray, ReachesMoreInstancesOnlyAfterACheckWithTheNewestSchema) {
  log::Command start = put("canary", 20, "a: 2\n");
  start.mutable_put_gray_release()->set_steps(to_text(GraySteps{.shares = {kSlots}, .every = std::chrono::minutes(1)}));
  done(start);
  log::Command schema = commands.make();
  schema.mutable_put_schema()->set_pattern(kKey);
  schema.mutable_put_schema()->set_content("{}");
  const Revision saved = done(schema).revision();
  log::Command labelled = put("canary", 20);
  labelled.mutable_put_gray_release()->mutable_rule()->add_labels("blue");
  for (const log::Command& command : {put("canary", 50), labelled, step(all().front()), end("canary", true)})
    EXPECT_EQ(run(command).details(), R"({"outdated":true})");
  done(put("canary", 10));
  log::Command checked = put("canary", 50);
  checked.mutable_put_gray_release()->set_schemas(saved);
  done(checked);
}

TEST_F(ApplyGray, GivesAFirstStepOnlyToItsMembersAndKeepsThemInTheNext) {
  const auto choose = [&](const std::string& name) {
    log::Command command = step(all().front());
    command.mutable_step_gray_release()->mutable_members()->add_names(name);
    done(command);
  };
  log::Command start = put("canary", 0, "a: 2\n");
  start.mutable_put_gray_release()->clear_share();
  start.mutable_put_gray_release()->set_steps(to_text(GraySteps::usual()));
  done(start);
  EXPECT_EQ(count("a: 2\n"), 0);
  choose("shop-3");
  choose("shop-7");
  EXPECT_EQ(count("a: 2\n"), 1);
  EXPECT_THAT(all().front().steps.tried, testing::ElementsAre("shop-3"));
  done(step(all().front()));
  EXPECT_EQ(content_of(7), "a: 2\n");
  EXPECT_NEAR(count("a: 2\n"), 11, 2);
  choose("shop-9");
  EXPECT_EQ(count("a: 2\n"), 1);
  EXPECT_EQ(all().front().steps.shares, GraySteps::usual().shares) << "the percentage is the next step again";
}

TEST_F(ApplyGray, BecomesTheNextReleaseWhenPromoted) {
  done(put("canary", 20, "a: 2\n"));
  const log::Outcome outcome = done(end("canary", true));
  ASSERT_EQ(outcome.published_size(), 1);
  EXPECT_EQ(outcome.published(0).version(), 2u);
  EXPECT_EQ(count("a: 2\n"), 100);
  EXPECT_THAT(all(), testing::IsEmpty());
  EXPECT_EQ(audit()[0].action, "gray.promote");
  EXPECT_EQ(audit()[0].target, kKey);
  done(commands.publish(kKey, "a: 3\n"));
  EXPECT_EQ(release(kKey)->gray, nullptr) << "nothing is left of it";
}

TEST_F(ApplyGray, EndsWhenAbandoned) {
  done(put("canary", 20, "a: 2\n"));
  done(end("canary", false));
  EXPECT_EQ(count("a: 1\n"), 100);
  EXPECT_NE(release(kKey)->gray, nullptr) << "those who had it are to be told";
  done(commands.publish(kKey, "a: 3\n"));
  EXPECT_EQ(release(kKey)->gray, nullptr);
  EXPECT_THAT(run(end("canary", false)), IsRefused(Code::not_found));
}

TEST_F(ApplyGray, EndsWhenItsConfigIsDeleted) {
  done(put("canary", 20, "a: 2\n"));
  done(commands.remove(kKey));
  EXPECT_THAT(all(), testing::IsEmpty());
  EXPECT_EQ(release(kKey)->gray, nullptr);
  EXPECT_EQ(audit({.action = "gray.abandon"}).size(), 1u);
  EXPECT_THAT(run(put("canary", 20, "a: 2\n")), IsRefused(Code::not_found));
}

TEST_F(ApplyGray, RejectsAnOutdatedRevision) {
  log::Command command = put("canary", 20, "a: 2\n");
  command.mutable_put_gray_release()->mutable_expected()->set_revision(0);
  done(command);
  command = put("canary", 30, "a: 3\n");
  command.mutable_put_gray_release()->mutable_expected()->set_revision(0);
  EXPECT_THAT(run(command), IsRefused(Code::conflict));
  command = put("canary", 30);
  command.mutable_put_gray_release()->mutable_expected()->set_revision(1);
  EXPECT_THAT(run(command), IsRefused(Code::conflict));
  EXPECT_THAT(run(put("other", 10)), IsRefused(Code::not_found)) << "without content";
  EXPECT_THAT(run(put("other", 90, "a: 3\n")), IsRefused(Code::conflict)) << "80 % are left";
  done(put("canary", 30));
  EXPECT_NEAR(count("a: 2\n"), 30, 2);
}

TEST_F(ApplyGray, TakesEachStepOnce) {
  log::Command command = put("canary", 5, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      to_text(GraySteps{.shares = {2500, 10'000}, .every = std::chrono::minutes(30), .promote = true}));
  done(command);
  const GrayRelease before = all().front();
  EXPECT_EQ(before.due, before.started + std::chrono::minutes(30));
  done(step(before));
  const GrayRelease after = all().front();
  EXPECT_EQ(after.rule.share(), 2500u);
  done(step(before));  // a leader with an old state has proposed it
  EXPECT_EQ(all().front().revision, after.revision);
  done(step(after));
  EXPECT_EQ(all().front().rule.share(), kSlots);
  EXPECT_THAT(all().front().steps.shares, testing::IsEmpty());
  EXPECT_NE(all().front().due, Wall{}) << "then it is promoted";
}

TEST_F(ApplyGray, RestartsTheWaitingTimeAfterAManualChange) {
  log::Command command = put("canary", 5, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      to_text(GraySteps{.shares = {2500, 10'000}, .every = std::chrono::minutes(30)}));
  done(command);
  for (log::Command change : {put("canary", 10), put("canary", 10, "a: 3\n")}) {
    const Wall changed = all().front().due - std::chrono::minutes(1);
    change.set_time_ms(changed.time_since_epoch().count());
    done(change);
    EXPECT_EQ(all().front().due, changed + std::chrono::minutes(30));
  }
  const Wall due = all().front().due;
  done(put("canary", 5));
  EXPECT_EQ(all().front().due, due) << "no instance has got anything new";
}

TEST_F(ApplyGray, WaitsIfTooFewInstancesRemainForTheNextStep) {
  log::Command command = put("canary", 5, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(to_text(GraySteps{.shares = {9000}, .every = std::chrono::minutes(1)}));
  done(command);
  done(put("other", 20, "a: 3\n"));
  done(step(all().front()));
  EXPECT_TRUE(all().front().held);
  EXPECT_THAT(all().front().problem, testing::HasSubstr("too few instances for the next step, 90 %"));
  EXPECT_EQ(all().front().rule.share(), 500u);
}

TEST_F(ApplyGray, StartsWithTheFirstStep) {
  const std::string steps = to_text(GraySteps{.shares = {500, 2500, 10'000}, .every = std::chrono::minutes(30)});
  log::Command command = put("canary", 30, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(steps);
  EXPECT_THAT(run(command), IsRefused(Code::invalid_argument)) << "30 % are more than the first step";
  command = put("canary", 0, "a: 2\n");
  command.mutable_put_gray_release()->clear_share();
  command.mutable_put_gray_release()->set_steps(steps);
  done(command);
  EXPECT_EQ(all().front().rule.share(), 500u);
  EXPECT_THAT(all().front().steps.shares, testing::ElementsAre(2500u, 10'000u));
  done(put("canary", 50));
  EXPECT_THAT(all().front().steps.shares, testing::ElementsAre(10'000u)) << "25 % are reached";
  done(put("canary", 100));
  EXPECT_EQ(all().front().due, Wall{});
}

// For example after a publish, so that the gray release can be extended again.
TEST_F(ApplyGray, DoesNotNotifyInstancesWhenItGetsTheSameContentAgain) {
  done(put("canary", 20, "a: 2\n"));
  done(commands.publish(kKey, "a: 3\n"));
  const auto before = revisions();
  apply(put("canary", 20, "a: 2\n"));
  const Changes changes = commit();
  EXPECT_EQ(revisions(), before);
  ASSERT_EQ(changes.events.size(), 1u);
  EXPECT_EQ(changes.events[0].release->gray->changed(), revision()) << "the views replace what they have";
  EXPECT_EQ(changes.events[0].release->gray->find("canary")->version, 2u);
  done(put("canary", 50));
}

TEST_F(ApplyGray, DoesNotNotifyInstancesThatGetTheSameContentFromAnotherOne) {
  done(put("canary", 20, "a: 2\n"));
  log::Command blue = put("blue", 100, "a: 2\n");
  blue.mutable_put_gray_release()->mutable_rule()->add_addresses("10.0.0.0/8");
  const ReleasePtr main = release(kKey);
  std::vector<InstanceIdentity> have;
  for (int i = 0; i < 100; ++i) {
    const InstanceIdentity who = identify("", "", "10.0.0." + std::to_string(i));
    if (main->gray->release_for(main, who)->content.unguarded() == "a: 2\n") have.push_back(who);
  }
  ASSERT_FALSE(have.empty());
  done(blue);
  const ReleasePtr now = release(kKey);
  for (const InstanceIdentity& who : have) {
    EXPECT_EQ(now->gray->release_for(now, who)->gray_name, "blue");
    EXPECT_EQ(now->gray->release_for(now, who)->revision, main->gray->release_for(main, who)->revision);
  }
}

TEST_F(ApplyGray, DoesNotNotifyInstancesWhenItEndsWithThePublishedContent) {
  done(put("canary", 20, "a: 2\n"));
  done(commands.publish(kKey, "a: 2\n"));
  const auto before = revisions();
  done(end("canary", false));
  EXPECT_EQ(revisions(), before);
}

TEST_F(ApplyGray, NotifiesAllInstancesAfterARestore) {
  done(put("canary", 20, "a: 2\n"));
  const Position earlier = state->position();
  const Path backup = directory.path() / "backup.db";
  ASSERT_TRUE(state->begin_snapshot().value()->write(backup));
  done(put("canary", 20, "a: 4\n"));  // instances have received it
  const ChangesSince since = changed_since(file, earlier, Wall{}).value();
  ASSERT_EQ(since.configs.size(), 1u);
  ASSERT_TRUE(restore_state(backup, {.seen = RestoreOptions::Seen::since, .since = since}));
  const auto restored = configs_in(backup, kKey).value();
  ASSERT_EQ(restored.size(), 1u);
  ASSERT_TRUE(state->restore(backup));
  const ReleasePtr main = release(kKey);
  for (int i = 0; i < 20; ++i) {
    const InstanceIdentity who = identify("shop-" + std::to_string(i), "", "");
    EXPECT_GT(main->gray->release_for(main, who)->revision, since.revision);
  }
}

TEST_F(ApplyGray, PausesAutomaticStepsAfterARestoreAndRecordsIt) {
  log::Command command = put("canary", 20, "a: 2\n");
  command.mutable_put_gray_release()->set_steps(
      to_text(GraySteps{.shares = {kSlots}, .every = std::chrono::minutes(1)}));
  done(command);
  const Path backup = directory.path() / "backup.db";
  ASSERT_TRUE(state->begin_snapshot().value()->write(backup));
  ASSERT_TRUE(restore_state(backup, {}));
  ASSERT_TRUE(state->restore(backup));
  EXPECT_TRUE(all().front().held);
  AuditFilter filter;
  filter.action = "gray.change";
  const std::vector<AuditRecord> recorded = audit(filter);
  ASSERT_EQ(recorded.size(), 1u);
  EXPECT_THAT(recorded.front().after, testing::HasSubstr("restored from a backup"));
}

TEST_F(ApplyGray, PreventsASecretConfigWithPlainTextContent) {
  done(put("canary", 20, "a: 2\n"));
  const auto publish_secret = [&] {
    log::Command command = commands.publish(kKey, "a: 3\n");
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
    return command;
  };
  EXPECT_THAT(run(publish_secret()), IsRefused(Code::conflict));
  done(end("canary", false));
  done(publish_secret());
}

}  // namespace
}  // namespace cc::state
