// Gathers what the judge needs to know about one change, from its fleet and from the state.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "server/rollout/act/dependencies.h"
#include "server/rollout/judge/judge.h"
#include "server/rollout/observe/fleet.h"

namespace cc::rollout {

// What one leader remembers about a change beside the state. Not thread-safe.
class CaseFile {
 public:
  Fleet fleet;

  // `later_rollouts` are the later changes with steps that reach the same instances. Fails if the state cannot be read.
  // Blocks. requires: `fleet` has just observed the change.
  Result<Case> make_case(const Dependencies& dependencies, const Change& change,
                         std::vector<ChangeNumber> later_rollouts);
  // Returns the evidence of the change, brought up to date. Blocks.
  Evidence collect_evidence(const Dependencies& dependencies, const Change& change);
  // Returns the instances that have recently been the cause of a stop of the same configs. Blocks.
  const std::vector<std::string>& list_accused(const Dependencies& dependencies, const Change& change);

 private:
  Result<> refresh_risks(const Dependencies& dependencies, const Change& change);

  std::vector<ChangeNumber> later_rollouts_;
  Timestamp excused_until_{};  // The harm of another change may last until then.
  std::optional<Timestamp> failing_since_;
  std::optional<SteadyTime> risks_read_at_;
  service::RollbackRisks risks_;
  std::vector<Suspect> suspects_;
  std::optional<std::vector<std::string>> accused_;
  std::map<std::set<std::uint64_t>, std::vector<std::string>> keys_by_hashes_;
};

}  // namespace cc::rollout
