#include "server/rollout/judge/judge.h"

#include <gmock/gmock.h>

namespace cc::rollout {
namespace {

using std::chrono::minutes;
using testing::ElementsAre;
using Action = Verdict::Action;

// A change that bakes, while half of the requests of three instances fail.
class JudgeTest : public testing::Test {
 protected:
  Verdict decide() {
    facts_.evidence = *change_.evidence;
    Verdict verdict = judge(facts_);
    if (verdict.experiment) change_.evidence->experiment = verdict.experiment;
    return verdict;
  }
  // Each group has 100 requests in each window, of which so many fail.
  Verdict run_trial(double withheld, double kept) {
    facts_.now += minutes(1);
    facts_.trial = {.windows = std::vector<Trial::Window>(6, {{withheld, 100}, {kept, 100}})};
    return decide();
  }

  const Timestamp start_{std::chrono::hours(1000)};
  Change change_{.number = 7,
                 .state = ChangeState::published,
                 .steps = Steps::defaults(),
                 .step_due_at = start_ + minutes(10),
                 .evidence = Evidence{.healthy = 3},
                 .edits = {{.address = ConfigAddress::parse("prod/shop/default/a.yaml").value()}}};
  Case facts_{.change = change_,
              .now = start_,
              .failure = Failure{.stop = {.kind = Stop::Kind::failing, .observed_share = 0.5},
                                 .symptom = Symptom::failing,
                                 .proof = Failure::Proof::coincidence,
                                 .troubled = {"worst", "second", "third"},
                                 .has_own_key = true}};
};

TEST_F(JudgeTest, RollsBackIfOnlyTheWithheldRecover) {
  EXPECT_THAT(decide().experiment.value().withheld, ElementsAre("worst", "third"));
  EXPECT_EQ(run_trial(0, 50).action, Action::roll_back);
}

TEST_F(JudgeTest, OnlyAlertsIfNobodyRecoversAndThenWaitsBeforeItTriesAgain) {
  decide();
  const Verdict verdict = run_trial(50, 50);
  EXPECT_EQ(verdict.action, Action::alert);
  EXPECT_EQ(verdict.failure.stop.rollback_withheld, Stop::Withheld::not_cause);
  EXPECT_FALSE(decide().experiment);
}

TEST_F(JudgeTest, ARecoveryOfAllIsProofOnlyTheSecondTime) {
  decide();
  EXPECT_EQ(run_trial(0, 0).action, Action::hold);
  decide();
  EXPECT_EQ(run_trial(0, 0).action, Action::roll_back);
}

TEST_F(JudgeTest, ADeploymentThatCuresTheWithheldIsNoProof) {
  decide();
  facts_.trial = {.windows = std::vector<Trial::Window>(6, {{0, 100}, {50, 100}}), .has_new_process = true};
  EXPECT_EQ(decide().experiment.value().result, Experiment::Result::recovered);
}

TEST_F(JudgeTest, TestsLaterChangesFirstAndSkipsThoseThatCannotGoBack) {
  facts_.suspects = {{.number = 9, .risks = {.has_address = true}}, {.number = 8}};
  EXPECT_EQ(decide().experiment.value().suspect, 8U);
  EXPECT_EQ(run_trial(50, 50).experiment.value().suspect, 7U);
}

TEST_F(JudgeTest, AnExperimentEndsWithoutReportsAndBesideARefusalThatMayNotRollBack) {
  decide();
  facts_.failure->proof = Failure::Proof::refusal;
  change_.stop = Stop{.kind = Stop::Kind::refused, .rollback_withheld = Stop::Withheld::policy};
  facts_.now += minutes(5);
  EXPECT_EQ(decide().experiment.value().result, Experiment::Result::inconclusive);
}

TEST_F(JudgeTest, GoesBackToAnAddressOnlyIfTheNewOneHasNeverWorked) {
  facts_.risks.has_address = true;
  EXPECT_EQ(decide().failure.stop.rollback_withheld, Stop::Withheld::address);
  change_.evidence = Evidence{.requests = {{.canaries = {.completed = 50, .failed = 50}}}};
  EXPECT_TRUE(decide().experiment);
}

TEST_F(JudgeTest, CrashesNeedAnExperimentIfALaterChangeCouldBeTheirCause) {
  facts_.failure->symptom = Symptom::crashing;
  facts_.failure->proof = Failure::Proof::comparison;
  EXPECT_EQ(decide().action, Action::roll_back);
  facts_.risks.later_revision = 20;
  EXPECT_TRUE(decide().experiment);
}

TEST_F(JudgeTest, APublishOfItsConfigEndsAnExperiment) {
  decide();
  change_.evidence->experiment->start_revision = 20;
  facts_.risks.later_revision = 21;
  EXPECT_EQ(run_trial(0, 50).experiment.value().result, Experiment::Result::inconclusive);
}

TEST_F(JudgeTest, LoggedErrorsNeverRollBack) {
  facts_.failure->symptom = Symptom::logging;
  decide();
  EXPECT_EQ(run_trial(0, 50).action, Action::alert);
}

}  // namespace
}  // namespace cc::rollout
