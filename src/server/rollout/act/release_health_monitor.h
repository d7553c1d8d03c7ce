// Watches the instances after a publish, and records a Stop for the change if it breaks them (docs/users/changes.md).
// In production, it undoes a change that breaks all of them. It leaves baking changes to the Stepper. The record is in
// the state, so a new leader does not repeat it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "server/rollout/act/dependencies.h"

namespace cc::rollout {

class ReleaseHealthMonitor {
 public:
  // Each check needs all instances of a config. If more configs have changed, they take turns.
  static constexpr std::size_t kMaxChecksPerRound = 10;
  // What happens later is no longer held against a release, even if an instance still applies it.
  static constexpr std::chrono::minutes kMaxMonitoredReleaseAge{30};

  // Both arguments must outlive it.
  ReleaseHealthMonitor(const Dependencies& dependencies, const std::stop_token& stop)
      : dependencies_(dependencies), stop_(stop) {}

  void run_once();

 private:
  struct WatchedConfig {
    SteadyTime expires_at{};
    state::PublishedConfigStatus published{};  // revision 0: not known yet
    std::uint64_t last_check_sequence = 0;     // the sequence number of its last check
    bool was_applying = false;                 // as reported by an instance
    bool may_be_undone = true;                 // Then it stays watched after it has failed.
    std::unique_ptr<CanaryAnalysis> analysis{};
  };

  void refresh_releases();
  std::vector<WatchedConfig*> select_next_batch();
  void check_config(WatchedConfig& config, const service::ConfigInstancesSnapshot& fleet, Timestamp now);
  void act_on(WatchedConfig& config, Failure failure);
  bool is_production_without_steps(const Change& change) const;

  const Dependencies& dependencies_;
  const std::stop_token& stop_;
  std::map<std::string, WatchedConfig> watched_by_address_;
  std::string refresh_cursor_;  // refresh_releases() resumes after this address
  std::uint64_t check_count_ = 0;
};

// Runs a ReleaseHealthMonitor every second, until a stop is requested.
void run_release_health_monitor(const Dependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::rollout
