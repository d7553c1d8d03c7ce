// Watches the instances after a publish, and records a Stop for the change if it breaks them (docs/users/changes.md).
// It leaves baking changes to the Stepper, and rolls nothing back. The record is in the state, so a new leader does not
// repeat it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "server/node/leader/changes/fleet.h"
#include "store/consensus/log.h"
#include "store/encryption/keyring.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct ReleaseHealthMonitorDependencies {
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  std::string shared_application;                                   // "": there is none
  std::function<std::vector<std::string>()> query_changed_configs;  // service::query_recently_changed_configs()
  Fleet::FleetQuery query_instances;                                // service::query_config_instances()
  std::function<encryption::KeyringPtr()> get_keyring = [] { return nullptr; };
};

class ReleaseHealthMonitor {
 public:
  // Each check needs all instances of a config. If more configs have changed, they take turns.
  static constexpr std::size_t kMaxChecksPerRound = 10;
  // What happens later is no longer held against a release, even if an instance still applies it.
  static constexpr std::chrono::minutes kMaxMonitoredReleaseAge{30};

  // Both arguments must outlive it.
  ReleaseHealthMonitor(const ReleaseHealthMonitorDependencies& dependencies, const std::stop_token& stop)
      : dependencies_(dependencies), stop_(stop) {}

  void run_once();

 private:
  struct WatchedConfig {
    SteadyTime expires_at{};
    state::PublishedConfigStatus published{};  // revision 0: not known yet
    std::uint64_t last_check_sequence = 0;     // the sequence number of its last check
    bool was_applying = false;                 // as reported by an instance
    std::unique_ptr<CanaryAnalysis> analysis{};
  };

  void refresh_releases();
  std::vector<WatchedConfig*> select_next_batch();
  void check_config(WatchedConfig& config, const service::ConfigInstancesSnapshot& fleet, Timestamp now);
  void mark_failed(state::PublishedConfigStatus& published, Stop stop, const service::ReportedTextPtr& report);

  const ReleaseHealthMonitorDependencies& dependencies_;
  const std::stop_token& stop_;
  std::map<std::string, WatchedConfig> watched_by_address_;
  std::string refresh_cursor_;  // refresh_releases() resumes after this address
  std::uint64_t check_count_ = 0;
};

// Runs a ReleaseHealthMonitor every second, until a stop is requested.
void run_release_health_monitor(const ReleaseHealthMonitorDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
