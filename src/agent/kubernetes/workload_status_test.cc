#include "agent/kubernetes/workload_status.h"

#include <string>

#include <boost/json.hpp>
#include <gtest/gtest.h>

namespace cc::agent {
namespace {

using RolloutState = WorkloadStatus::Phase;

RolloutState rollout_phase(const std::string& status, const std::string& strategy = "{}") {
  const std::string rollout = R"({"metadata": {"generation": 2}, "spec": {"strategy": )" + strategy +
                              R"(}, "status": {"observedGeneration": "2", )" + status + "}}";
  return parse_workload_status(ResourceKind::rollout, boost::json::parse(rollout)).phase;
}

TEST(ArgoRollout, HasThePhaseOfItsControllerOnlyForTheCurrentGeneration) {
  EXPECT_EQ(rollout_phase(R"("phase": "Healthy")"), RolloutState::complete);
  EXPECT_EQ(rollout_phase(R"("phase": "Progressing")"), RolloutState::progressing);
  EXPECT_EQ(rollout_phase(R"("phase": "Healthy", "observedGeneration": "1")"), RolloutState::unobserved);
}

TEST(ArgoRollout, IsHeldOnlyByAPauseThatNeedsAPerson) {
  const std::string canary = R"({"canary": {"steps": [{"pause": {"duration": 60}}, {"pause": {}}]}})";
  const std::string step = R"("phase": "Paused", "message": "CanaryPauseStep", "currentStepIndex": )";
  EXPECT_EQ(rollout_phase(step + "0", canary), RolloutState::progressing);
  EXPECT_EQ(rollout_phase(step + "1", canary), RolloutState::paused);
  EXPECT_EQ(rollout_phase(R"("phase": "Paused", "message": "manually paused")", canary), RolloutState::paused);
  const std::string preview = R"("phase": "Paused", "message": "BlueGreenPause")";
  EXPECT_EQ(rollout_phase(preview, R"({"blueGreen": {"autoPromotionSeconds": 60}})"), RolloutState::progressing);
  EXPECT_EQ(rollout_phase(preview, R"({"blueGreen": {"autoPromotionEnabled": false}})"), RolloutState::paused);
}

TEST(ArgoRollout, BlamesANewContentOnlyDuringAnUpdate) {
  EXPECT_EQ(rollout_phase(R"("phase": "Degraded", "stableRS": "a", "currentPodHash": "b")"), RolloutState::stalled);
  EXPECT_EQ(rollout_phase(R"("phase": "Degraded", "stableRS": "a", "currentPodHash": "a")"), RolloutState::paused);
}

}  // namespace
}  // namespace cc::agent
