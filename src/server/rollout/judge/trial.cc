#include "server/rollout/judge/trial.h"

#include <cmath>

namespace cc::rollout {
namespace {

enum class Reading : unsigned char {
  undecided,
  only_withheld_recovered,
  recovered,     // There is nobody to compare with, or all have recovered as soon as the suspect was withheld.
  ended_anyway,  // All have recovered, but not at that moment.
  not_recovered,
};

// A window is worth at most 3, so each of these takes two windows, or three after one that says the opposite.
constexpr double kRecoveredScore = -5.5, kTroubledScore = 4;

Reading read_work(const Experiment& experiment, const Trial& trial, bool is_late, bool has_had_time) {
  constexpr std::size_t kPromptWindows = 3, kMinWindows = 4;
  // Instances that only fall back to half of the trouble have not recovered.
  const double usual = std::clamp(std::lerp(experiment.usual_share, experiment.troubled_share, 0.1), 0.001, 0.9);
  const double worse =
      std::clamp(std::lerp(experiment.usual_share, experiment.troubled_share, 0.7), usual + 0.001, 0.98);
  double withheld = 0, kept = 0;
  std::size_t count = 0, recovered_at = 0;
  for (const Trial::Window& window : trial.windows) {
    withheld = std::clamp(withheld + weigh_tally(window.withheld, usual, worse), -6.0, 3.0);
    kept = std::clamp(kept + weigh_tally(window.kept, usual, worse), -6.0, 6.0);
    count += window.withheld.total > 0 ? 1 : 0;
    if (recovered_at == 0 && withheld <= kRecoveredScore) recovered_at = count;
  }
  if (withheld > kRecoveredScore)
    return withheld > 2.5 && has_had_time && (count >= kMinWindows || is_late) ? Reading::not_recovered
                                                                               : Reading::undecided;
  if (kept >= kTroubledScore && !trial.has_new_process) return Reading::only_withheld_recovered;
  if (experiment.kept.empty() || kept >= kTroubledScore || is_late) return Reading::recovered;
  if (kept > kRecoveredScore) return Reading::undecided;
  return recovered_at <= kPromptWindows ? Reading::recovered : Reading::ended_anyway;
}

Reading read_crashes(const Experiment& experiment, const Trial& trial, bool is_late, bool has_had_time) {
  if (trial.withheld_running == 0)
    return trial.withheld_crashing != 0 && has_had_time ? Reading::not_recovered : Reading::undecided;
  if (trial.withheld_running <= trial.withheld_crashing) return Reading::undecided;
  if (trial.kept_running != 0) return Reading::ended_anyway;
  if (trial.kept_crashing != 0) return Reading::only_withheld_recovered;
  return experiment.kept.empty() || is_late ? Reading::recovered : Reading::undecided;
}

}  // namespace

Experiment conclude(Experiment experiment, const Trial& trial, Timestamp now, std::chrono::milliseconds pace,
                    bool awaits_start) {
  using enum Experiment::Result;
  const bool is_about_crashes = experiment.symptom == Symptom::crashing;
  // A supervisor waits up to five minutes before a restart.
  const bool is_late = now - experiment.started_at >= (is_about_crashes ? 10 : 5) * pace;
  const bool has_had_time = now - experiment.started_at >= pace;
  switch ((is_about_crashes ? read_crashes : read_work)(experiment, trial, is_late, has_had_time)) {
    case Reading::undecided:
      if (!is_late) return experiment;
      experiment.result = inconclusive;
      break;
    case Reading::only_withheld_recovered:
      experiment.result = cause;
      experiment.recovery_count = 0;
      break;
    case Reading::recovered:
      // A process that runs would not crash if it got such keys again.
      if (experiment.recovery_count != 0 ||
          (is_about_crashes && awaits_start && experiment.count == 1 && experiment.kept.empty())) {
        experiment.result = cause;
      } else {
        experiment.result = recovered;
        ++experiment.recovery_count;
      }
      break;
    case Reading::ended_anyway:
      experiment.result = recovered;
      break;
    case Reading::not_recovered:
      experiment.result = not_cause;
      experiment.recovery_count = 0;
      break;
  }
  experiment.ended_at = now;
  return experiment;
}

}  // namespace cc::rollout
