// Decides what happens next to a change, from what has been observed:
// docs/decisions/0097-a-verdict-is-an-experiment.md. Pure functions, and the only ones that rank evidence.
//
// A false stop costs a retry. A false rollback changes production without a person, so it needs the stronger proof.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "model/changes/change.h"
#include "server/rollout/judge/failure.h"
#include "server/rollout/judge/trial.h"
#include "server/service/history/automatic_rollback.h"

namespace cc::rollout {

// Returns the failure that counts most. Anybody can cause weak evidence, so it never hides better evidence.
std::optional<Failure> select_strongest(std::vector<Failure> failures);

// A change of the same application that was published at once, after the judged one had started.
struct Suspect {
  ChangeNumber number = 0;
  service::RollbackRisks risks{};
  bool is_blamed = false;  // It has failed, and is still in effect.
};

struct Case {
  const Change& change;  // It is in progress or baking.
  Timestamp now{};
  Evidence evidence{};  // Up to date, unlike that of `change`.
  std::optional<Failure> failure{};
  std::chrono::milliseconds failing_for{};  // How long there has been a failure.
  bool is_work_suspect = false;             // It is too early to tell.
  std::string second_canary{};              // Set if only one instance is suspect, and another could try the change.
  Trial trial{};                            // Of the running experiment.

  // These two are only needed with a failure or a running experiment.
  service::RollbackRisks risks{};
  std::vector<Suspect> suspects{};  // The latest first.

  bool has_later_rollout = false;     // A later change with steps reaches the same instances, and is judged first.
  bool has_other_experiment = false;  // In the same application.
  bool can_experiment = true;         // False during an upgrade from 2.0.0.
};

struct Verdict {
  enum class Action : unsigned char {
    proceed,     // The steps or the baking go on.
    hold,        // They wait for `blocker`. A change that bakes has none.
    add_canary,  // Case::second_canary gets the change.
    stop,
    pause,
    roll_back,
    alert,  // The failure is recorded for the change `blamed`, which stays.
  };
  Action action = Action::proceed;
  Failure failure{};  // For the last four actions. describe_stop() and describe_remedy() explain them.
  ChangeNumber blamed = 0;
  std::optional<StepBlocker> blocker{};
  std::optional<Experiment> experiment{};  // Set if one starts or ends. describe_experiment() explains it.
};

Verdict judge(const Case& facts);

// For a change that was published at once in an environment for production that has no steps. Returns `roll_back`, or
// else `alert`.
Verdict judge_without_steps(const Change& change, Failure failure, const service::RollbackRisks& risks,
                            bool has_worked);

}  // namespace cc::rollout
