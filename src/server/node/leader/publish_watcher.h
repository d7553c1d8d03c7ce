// Watches the instances that have got a change for all, and marks the change as failed if it harms them:
// docs/users/gray-releases.md. It runs on the leader, and rolls nothing back. The marks are in the state, so a new
// leader does not repeat them.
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
#include "server/node/leader/canary_analysis.h"
#include "server/service/cluster/cluster_instances.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"
#include "store/state/queries/recent_changes.h"

namespace cc::node {

struct PublishWatching {
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  std::string shared_application;                               // "": there is none
  std::function<std::vector<std::string>()> changed_configs;    // service::survey_changed_configs()
  std::function<service::Fleet(const std::string& key)> fleet;  // service::survey_fleet()
};

class PublishWatcher {
 public:
  // Each survey is work for all nodes. If more configs have changed, they take turns.
  static constexpr std::size_t kSurveysInRound = 10;
  // What happens later is no longer held against a release, even if an instance still applies it.
  static constexpr std::chrono::minutes kOldestRelease{30};

  // Both arguments must outlive it.
  PublishWatcher(const PublishWatching& of, const std::stop_token& stop) : of_(of), stop_(stop) {}

  void run_once();

 private:
  struct WatchedConfig {
    Mono until{};
    state::PublishedContent published{};  // revision 0: not known yet
    std::uint64_t turn = 0;               // the number of its last survey among all
    bool was_applying = false;            // an instance has said so
    std::unique_ptr<CanaryAnalysis> analysis{};
  };

  void look_up_releases();
  std::vector<WatchedConfig*> next_turns();
  void survey(WatchedConfig& config);
  void mark(state::PublishedContent& published, const Harm& harm);

  const PublishWatching& of_;
  const std::stop_token& stop_;
  std::map<std::string, WatchedConfig> watched_;  // by key
  std::string looked_up_;                         // the key after which look_up_releases() continues
  std::uint64_t turns_ = 0;
};

// Runs a PublishWatcher every second, until a stop is requested.
void watch_publishes(const PublishWatching& watching, const std::stop_token& stop);

}  // namespace cc::node
