// Decides which content the `run` command starts its program with. Content is considered good once the program has run
// with it for a while. If the program exits sooner, the content is refused and the last good content is restored.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/apply_status_tracker.h"
#include "agent/config_set.h"
#include "agent/disk_cache.h"
#include "base/clock.h"

namespace cc::agent {

// Not thread-safe.
class LastGoodConfigTracker {
 public:
  using EnvMap = std::map<std::string, std::string>;
  struct Candidate {
    ConfigSet configs;
    EnvMap variables;
  };
  // How long the program must run before its content is reported as applied.
  static constexpr std::chrono::seconds kMinHealthyUptime{5};
  // Some programs start slowly and then fail, so a failure within this period is still blamed on the content.
  static constexpr std::chrono::seconds kProbationPeriod{30};

  // `last_good` is what `cache` currently holds. The first good content is saved there after kMinHealthyUptime, and
  // later content after kProbationPeriod.
  LastGoodConfigTracker(std::vector<std::string> selectors, DiskCache cache, std::optional<Candidate> last_good);

  // Submits the latest configs with their variables, or with the error from rendering them. Refused variables are not
  // retried until different ones have been submitted.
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
  struct Refusal {
    EnvMap variables;
    std::string reason;
  };
  enum class Stage { starting, healthy, stable };
  const std::optional<Candidate>& rollback_target() const;
  bool is_config_failure(int exit_status, SteadyTime now) const;
  void save_as_stable();

  const std::vector<std::string> selectors_;
  const DiskCache cache_;
  ConfigSet latest_configs_;
  std::optional<Error> render_error_;  // Why `latest_configs_` could not be rendered.
  std::optional<Refusal> refusal_;
  std::optional<Candidate> running_, pending_;
  std::optional<Candidate> fallback_;  // The last good content before `running_`, or else the first that ran.
  std::optional<Candidate> stable_;    // The content saved in `cache_`. `fallback_` may yet fail.
  Stage stage_;                        // The stage of `running_`.
  int start_count_ = 0;
  SteadyTime started_at_{};
  ApplyStatusTracker status_tracker_;
};

}  // namespace cc::agent
