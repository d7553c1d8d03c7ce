// Decides with which content `run` starts its program. A content is good when the program has run with it for a while.
// If the program ends before, the content is refused, and the last good one is used again.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/disk_cache.h"
#include "agent/output_tracker.h"
#include "base/clock.h"

namespace cc::agent {

// Not thread-safe.
class FallbackTracker {
 public:
  using EnvMap = std::map<std::string, std::string>;
  struct Candidate {
    ConfigSet configs;
    EnvMap variables;
  };
  static constexpr std::chrono::seconds kMinHealthyTime{5};
  // Some programs need longer to start, and then fail. Until this time, a failure still counts against the content.
  static constexpr std::chrono::seconds kProbationPeriod{30};

  // The first good content is saved in `cache`, and a later one after kProbationPeriod. `last_good`: what it has now.
  FallbackTracker(std::vector<std::string> selectors, DiskCache cache, std::optional<Candidate> last_good);

  // The latest configs, and their variables or the reason why they have none. The variables of a refused content are
  // not tried again, until there were others in between.
  void submit_candidate(ConfigSet configs, Result<EnvMap> variables);
  bool has_pending_change() const { return pending_.has_value(); }

  // The program starts, or is told of the change. requires: there is a last good content, or a valid one was offered
  const EnvMap& record_start(SteadyTime now);
  // When advance_stage() must be called if the program still runs; nothing if the content is no longer suspect.
  std::optional<SteadyTime> next_stage_at() const;
  void advance_stage();
  // The program has ended by itself. Returns whether record_start() has another content for it.
  bool try_fall_back_after_exit(int exit_status, SteadyTime now);

  std::vector<ConfigReport> reports();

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
  std::optional<Error> render_error_;  // why `latest_configs_` has no variables
  std::optional<Refusal> refusal_;
  std::optional<Candidate> running_, pending_;
  std::optional<Candidate> fallback_;  // the last good one before `running_`; without one, the first that has run
  std::optional<Candidate> stable_;    // that of the copy: `fallback_` can still fail
  Stage stage_;                        // of `running_`
  int start_count_ = 0;
  SteadyTime started_at_{};
  OutputTracker output_tracker_;
};

}  // namespace cc::agent
