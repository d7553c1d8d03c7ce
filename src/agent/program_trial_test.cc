#include "agent/program_trial.h"

#include <csignal>

#include <gtest/gtest.h>

namespace cc::agent {
namespace {

class ProgramTrialTest : public testing::Test {
 protected:
  void offer(const std::string& value) {
    ConfigSet configs;
    configs.by_address[names[0]] = {.address = names[0], .revision = ++revision, .content = value};
    trial->submit_candidate(configs, ProgramTrial::EnvMap{{"A", value}});
  }
  std::string begin() { return trial->activate_env(now).at("A"); }
  void run_well_with(const std::string& value) {
    offer(value);
    EXPECT_EQ(begin(), value);
    trial->advance_probation();
  }
  ApplyState state() { return trial->apply_reports().at(0).state; }
  std::string saved() const { return copy.load().value().by_address.at(names[0]).content; }

  const std::vector<std::string> names{"dev/shop/default/a"}, servers{"a"};
  const SteadyTime now{};
  Revision revision = 0;
  TempDirectory directory;
  const DiskCache copy{directory.path(), servers, [] { return std::string(); }, names};
  LastGood last_good{copy};
  std::optional<ProgramTrial> trial{std::in_place, names, last_good, fail(Code::not_found, "no copy")};
};

TEST_F(ProgramTrialTest, AContentIsAppliedAndSavedOnlyAfterItsTrial) {
  run_well_with("old");
  offer("new");
  EXPECT_EQ(begin(), "new");
  EXPECT_EQ(state(), ApplyState::applying);
  EXPECT_EQ(trial->next_probation_deadline(), now + ProgramTrial::kMinHealthyUptime);
  trial->advance_probation();
  EXPECT_EQ(state(), ApplyState::applied);
  EXPECT_EQ(saved(), "old");
  EXPECT_EQ(trial->next_probation_deadline(), now + ProgramTrial::kProbationPeriod);
  trial->advance_probation();
  EXPECT_EQ(saved(), "new");
  EXPECT_FALSE(trial->next_probation_deadline());
}

TEST_F(ProgramTrialTest, AContentThatWasReplacedWhileSuspectIsNotTheOnlyWayBack) {
  run_well_with("good");
  run_well_with("slowly bad");
  run_well_with("slowly bad too");
  for (const std::string earlier : {"slowly bad", "good"}) {
    ASSERT_TRUE(trial->try_fall_back_after_exit(1, now + ProgramTrial::kMinHealthyUptime));
    EXPECT_EQ(begin(), earlier);
    trial->advance_probation();
    EXPECT_EQ(state(), ApplyState::refused);
    EXPECT_EQ(saved(), "good");
  }
  EXPECT_FALSE(trial->try_fall_back_after_exit(1, now + ProgramTrial::kMinHealthyUptime));
}

TEST_F(ProgramTrialTest, GoesBackOnceAndDoesNotTryTheRefusedContentAgain) {
  run_well_with("good");
  offer("bad");
  begin();
  ASSERT_TRUE(trial->try_fall_back_after_exit(1, now));
  EXPECT_EQ(begin(), "good");
  offer("bad");
  EXPECT_FALSE(trial->has_pending_change());
  EXPECT_EQ(state(), ApplyState::refused);
  EXPECT_FALSE(trial->try_fall_back_after_exit(1, now));
}

TEST_F(ProgramTrialTest, ALaterFailureTakesTheContentBackForAWhile) {
  run_well_with("good");
  run_well_with("slowly bad");
  EXPECT_FALSE(trial->try_fall_back_after_exit(1, now + ProgramTrial::kProbationPeriod));
  EXPECT_FALSE(trial->try_fall_back_after_exit(0, now + ProgramTrial::kMinHealthyUptime));
  ASSERT_TRUE(trial->try_fall_back_after_exit(1, now + ProgramTrial::kMinHealthyUptime));
  EXPECT_EQ(state(), ApplyState::refused);
  EXPECT_EQ(saved(), "good");
  EXPECT_EQ(begin(), "good");
}

TEST_F(ProgramTrialTest, AProgramThatIsStoppedOrAJobThatSucceedsRefusesNothing) {
  trial.emplace(names, last_good, ProgramTrial::EnvMap{{"A", "old"}});
  offer("new");
  begin();
  EXPECT_FALSE(trial->try_fall_back_after_exit(128 + SIGTERM, now));
  EXPECT_FALSE(trial->try_fall_back_after_exit(0, now));
  EXPECT_EQ(state(), ApplyState::applying);
}

TEST_F(ProgramTrialTest, WithoutAGoodContentTheRefusalIsStillReported) {
  offer("bad");
  begin();
  EXPECT_FALSE(trial->try_fall_back_after_exit(1, now));
  EXPECT_EQ(state(), ApplyState::refused);
}

TEST_F(ProgramTrialTest, AContentThatWaitsIsTriedInsteadOfTheOldOne) {
  run_well_with("good");
  offer("bad");
  begin();
  offer("mended");
  ASSERT_TRUE(trial->try_fall_back_after_exit(1, now));
  EXPECT_EQ(begin(), "mended");
  ASSERT_TRUE(trial->try_fall_back_after_exit(1, now));
  EXPECT_EQ(begin(), "good");
}

}  // namespace
}  // namespace cc::agent
