#include "client/agent/content_trial.h"

#include <csignal>

#include <gtest/gtest.h>

namespace cc::agent {
namespace {

class ContentTrialTest : public testing::Test {
 protected:
  ContentTrial::Content content(const std::string& value) {
    ContentTrial::Content made{.configs = {}, .variables = {{"A", value}}};
    made.configs.by_key[names[0]] = {.key = names[0], .revision = ++revision, .content = value};
    return made;
  }
  void offer(const std::string& value) {
    const ContentTrial::Content offered = content(value);
    trial->offer(offered.configs, offered.variables);
  }
  std::string begin() { return trial->begin(now).at("A"); }
  void run_well_with(const std::string& value) {
    offer(value);
    EXPECT_EQ(begin(), value);
    trial->pass();
  }
  Progress state() { return trial->reports().at(0).state; }
  std::string saved() const { return copy.load().value().by_key.at(names[0]).content; }

  const std::vector<std::string> names{"dev/shop/default/a"}, servers{"a"};
  const Mono now{};
  Revision revision = 0;
  TempDirectory folder;
  const LastCopy copy{folder.path(), servers, "", names};
  std::optional<ContentTrial> trial{std::in_place, names, copy, std::nullopt};
};

TEST_F(ContentTrialTest, AContentIsAppliedAndSavedOnlyAfterItsTrial) {
  run_well_with("old");
  offer("new");
  EXPECT_EQ(begin(), "new");
  EXPECT_EQ(state(), Progress::applying);
  EXPECT_EQ(trial->passes_at(), now + ContentTrial::kGoodAfter);
  trial->pass();
  EXPECT_EQ(state(), Progress::applied);
  EXPECT_EQ(saved(), "old");
  EXPECT_EQ(trial->passes_at(), now + ContentTrial::kSuspectFor);
  trial->pass();
  EXPECT_EQ(saved(), "new");
  EXPECT_FALSE(trial->passes_at());
}

TEST_F(ContentTrialTest, AContentThatWasReplacedWhileSuspectIsNotTheOnlyWayBack) {
  run_well_with("good");
  run_well_with("slowly bad");
  run_well_with("slowly bad too");
  for (const std::string earlier : {"slowly bad", "good"}) {
    ASSERT_TRUE(trial->end(1, now + ContentTrial::kGoodAfter));
    EXPECT_EQ(begin(), earlier);
    trial->pass();
    EXPECT_EQ(state(), Progress::refused);
    EXPECT_EQ(saved(), "good");
  }
  EXPECT_FALSE(trial->end(1, now + ContentTrial::kGoodAfter));
}

TEST_F(ContentTrialTest, GoesBackOnceAndDoesNotTryTheRefusedContentAgain) {
  run_well_with("good");
  offer("bad");
  begin();
  ASSERT_TRUE(trial->end(1, now));
  EXPECT_EQ(begin(), "good");
  offer("bad");
  EXPECT_FALSE(trial->has_change());
  EXPECT_EQ(state(), Progress::refused);
  EXPECT_FALSE(trial->end(1, now));
}

TEST_F(ContentTrialTest, ALaterFailureTakesTheContentBackForAWhile) {
  run_well_with("good");
  run_well_with("slowly bad");
  EXPECT_FALSE(trial->end(1, now + ContentTrial::kSuspectFor));
  EXPECT_FALSE(trial->end(0, now + ContentTrial::kGoodAfter));
  ASSERT_TRUE(trial->end(1, now + ContentTrial::kGoodAfter));
  EXPECT_EQ(state(), Progress::refused);
  EXPECT_EQ(saved(), "good");
  EXPECT_EQ(begin(), "good");
}

TEST_F(ContentTrialTest, AProgramThatIsStoppedOrAJobThatSucceedsRefusesNothing) {
  trial.emplace(names, copy, content("old"));
  offer("new");
  begin();
  EXPECT_FALSE(trial->end(128 + SIGTERM, now));
  EXPECT_FALSE(trial->end(0, now));
  EXPECT_EQ(state(), Progress::applying);
}

TEST_F(ContentTrialTest, WithoutAGoodContentTheRefusalIsStillReported) {
  offer("bad");
  begin();
  EXPECT_FALSE(trial->end(1, now));
  EXPECT_EQ(state(), Progress::refused);
}

TEST_F(ContentTrialTest, AContentThatWaitsIsTriedInsteadOfTheOldOne) {
  run_well_with("good");
  offer("bad");
  begin();
  offer("mended");
  ASSERT_TRUE(trial->end(1, now));
  EXPECT_EQ(begin(), "mended");
  ASSERT_TRUE(trial->end(1, now));
  EXPECT_EQ(begin(), "good");
}

}  // namespace
}  // namespace cc::agent
