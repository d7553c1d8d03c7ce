// Judges variables for LastGood by how long the program of `run` lives with them.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "agent/last_good.h"
#include "base/clock.h"

namespace cc::agent {

// Not thread-safe.
class ProgramTrial {
 public:
  using EnvMap = LastGood::Contents;
  // How long the program must run before its content is reported as applied.
  static constexpr std::chrono::seconds kMinHealthyUptime{5};
  // Some programs start slowly and then fail, so a failure within this period is still blamed on the content.
  static constexpr std::chrono::seconds kProbationPeriod{30};

  // `good_variables` are rendered from `last_good`, which must outlive this object. The first good content is accepted
  // after kMinHealthyUptime, and later content after kProbationPeriod.
  ProgramTrial(std::vector<std::string> selectors, LastGood& last_good, Result<EnvMap> good_variables);

  // Submits the latest configs with their variables, or with the error from rendering them.
  void submit_candidate(ConfigSet configs, Result<EnvMap> variables);
  bool has_pending_change() const { return pending_.has_value(); }

  // Records that the program is being started or notified of a change, and returns the variables to use. Requires last
  // good content or a valid candidate.
  const EnvMap& activate_env(SteadyTime now);
  // Returns when to call advance_probation() if the program is still running, or nullopt once the content is trusted.
  std::optional<SteadyTime> next_probation_deadline() const;
  void advance_probation();
  // Handles an exit that we did not request. Returns true if the content is blamed and activate_env() has other content
  // to try.
  bool try_fall_back_after_exit(int exit_status, SteadyTime now);

  std::vector<ConfigApplyReport> apply_reports();

 private:
  struct Candidate {
    ConfigSet configs;
    EnvMap variables;
  };
  enum class Stage { starting, healthy, stable };
  const std::optional<Candidate>& rollback_target() const;
  bool is_config_failure(int exit_status, SteadyTime now) const;
  void save_as_stable();

  const std::vector<std::string> selectors_;
  LastGood& last_good_;
  ConfigSet latest_configs_;
  Result<EnvMap> latest_variables_;
  std::optional<Candidate> running_, pending_;
  std::optional<Candidate> fallback_;  // The last good content before `running_`, or else the first that ran.
  std::optional<Candidate> stable_;    // The content of `last_good_`. `fallback_` may yet fail.
  Stage stage_ = Stage::stable;        // The stage of `running_`.
  int start_count_ = 0;
  SteadyTime started_at_{};
  ApplyStatusTracker status_tracker_;
};

}  // namespace cc::agent
