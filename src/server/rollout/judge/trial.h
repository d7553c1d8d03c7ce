// Reads the result of an Experiment from what its two groups have done. Pure functions.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <vector>

#include "base/clock.h"
#include "model/changes/experiment.h"
#include "model/changes/steps.h"
#include "server/rollout/judge/work_verdict.h"

namespace cc::rollout {

// Returns the unit of time for judging a change with such steps: six windows of work.
constexpr std::chrono::milliseconds to_pace(std::chrono::milliseconds step) {
  return std::clamp<std::chrono::milliseconds>(step, std::chrono::seconds(6), Steps::kDefaultInterval);
}

// What the instances of an experiment have done since it began.
struct Trial {
  struct Window {
    Tally withheld{}, kept{};
  };
  std::vector<Window> windows{};  // Oldest first.
  bool has_new_process = false;   // A deployment may have cured a withheld instance.

  // For Symptom::crashing, in instances. One that runs has done so for half a pace.
  std::size_t withheld_running = 0, withheld_crashing = 0;
  std::size_t kept_running = 0, kept_crashing = 0;  // These crashes are from after a withheld one started well.
};

// Returns `experiment` with its result, which may still be `running`. `awaits_start`: the suspect has keys that no
// process has started with.
Experiment conclude(Experiment experiment, const Trial& trial, Timestamp now, std::chrono::milliseconds pace,
                    bool awaits_start);

}  // namespace cc::rollout
