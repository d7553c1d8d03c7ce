#include "server/node/leader/changes/release_health_monitor.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "server/node/leader/changes/stop_command.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

constexpr std::chrono::seconds kFailurePollInterval{1}, kMarkFailedTimeout{5};
constexpr std::size_t kMaxLookupsPerRound = 1000;
constexpr std::uint64_t kMaxCachedAnalyses = 100;  // each has memory for every instance
// A config stays watched this long after a node last reported it: a node may not respond, and a loss takes time to
// show.
constexpr std::chrono::seconds kWatchedConfigTtl{30};

}  // namespace

void ReleaseHealthMonitor::run_once() {
  const SteadyTime started_at = dependencies_.clock.now();
  for (std::string& address : dependencies_.query_changed_configs()) {
    SteadyTime& expires_at = watched_by_address_[std::move(address)].expires_at;
    expires_at = std::max<SteadyTime>(expires_at, started_at + kWatchedConfigTtl);
  }
  std::erase_if(watched_by_address_, [&](const auto& entry) { return entry.second.expires_at < started_at; });
  if (watched_by_address_.empty()) return;
  refresh_releases();
  const std::vector<WatchedConfig*> batch = select_next_batch();
  service::ConfigsToQuery configs;
  for (const WatchedConfig* const config : batch) {
    std::optional<service::CreatedConfig>& created = configs[config->published.address];
    if (config->published.is_creation) created = {.format = config->published.format};
  }
  if (configs.empty()) return;
  const Timestamp now = dependencies_.clock.wall_time();
  const service::InstancesByConfig fleets = dependencies_.query_instances(configs);
  for (WatchedConfig* const config : batch) {
    if (stop_.stop_requested()) break;
    check_config(*config, fleets.at(config->published.address), now);
  }
  for (auto& [address, config] : watched_by_address_) {
    if (config.last_check_sequence + kMaxCachedAnalyses <= check_count_) config.analysis.reset();
  }
}

void ReleaseHealthMonitor::refresh_releases() {
  std::vector<std::string> addresses;
  for (auto next = watched_by_address_.upper_bound(refresh_cursor_);
       addresses.size() < std::min(kMaxLookupsPerRound, watched_by_address_.size()); ++next) {
    if (next == watched_by_address_.end()) next = watched_by_address_.begin();
    addresses.push_back(next->first);
  }
  refresh_cursor_ = addresses.back();
  auto found = dependencies_.queries.get_published_statuses(addresses);
  if (!found) return;  // the state is being replaced or cannot be read, which is reported elsewhere
  for (state::PublishedConfigStatus& published : *found) {
    WatchedConfig& config = watched_by_address_.at(published.address);
    if (published.revision == config.published.revision) {
      // The own one may not be committed yet.
      if (config.published.stop && (!published.stop || published.stop->inconclusive))
        published.stop = config.published.stop;
      config.published = std::move(published);
    } else {
      config = {.expires_at = config.expires_at,
                .published = std::move(published),
                .last_check_sequence = config.last_check_sequence};
    }
  }
}

// First one config of each revision, then a second one of each, and so on. So an import does not hide a single publish.
std::vector<ReleaseHealthMonitor::WatchedConfig*> ReleaseHealthMonitor::select_next_batch() {
  const Timestamp oldest = dependencies_.clock.wall_time() - kMaxMonitoredReleaseAge;
  std::vector<std::pair<std::size_t, WatchedConfig*>> ranked;
  for (auto& [address, config] : watched_by_address_) {
    const state::PublishedConfigStatus& published = config.published;
    // Instances that return from a stopped change get the published content anew, and may still suffer from the other.
    if (published.has_newer_overlay) continue;
    if (published.revision != 0 && published.published_at >= oldest &&
        (!published.stop || published.stop->inconclusive))
      ranked.emplace_back(0, &config);
  }
  std::ranges::sort(ranked, {}, [](const auto& entry) {
    return std::tie(entry.second->last_check_sequence, entry.second->published.address);
  });
  std::map<Revision, std::size_t> seen;
  for (auto& [rank, config] : ranked)
    rank = seen[config->published.revision]++;
  std::ranges::sort(ranked, {}, [](const auto& entry) {
    return std::tie(entry.first, entry.second->last_check_sequence, entry.second->published.address);
  });
  std::vector<WatchedConfig*> batch;
  for (const auto& entry : ranked | std::views::take(kMaxChecksPerRound))
    batch.push_back(entry.second);
  return batch;
}

void ReleaseHealthMonitor::check_config(WatchedConfig& config, const service::ConfigInstancesSnapshot& fleet,
                                        Timestamp now) {
  state::PublishedConfigStatus& published = config.published;
  config.last_check_sequence = ++check_count_;
  const bool is_applying = std::ranges::any_of(fleet.instances, [&](const ClientInstance& instance) {
    return instance.content_id == published.content_id && instance.reported_state == ReportedApplyState::applying;
  });
  if (is_applying) {
    config.was_applying = true;
    config.expires_at = dependencies_.clock.now() + CanaryAnalysis::kObservationWindow;
  }
  if (!config.analysis) {
    config.analysis = std::make_unique<CanaryAnalysis>(CanaryAnalysis::Subject{
        .content_id = published.content_id,
        .since_revision = published.content_id,
        .is_shared = split_config_address(published.address).application == dependencies_.shared_application,
        .application = std::string(split_config_address(published.address).application)});
  }
  config.analysis->observe(
      fleet.instances,
      {.now = now,
       .observation_window = config.was_applying ? kMaxMonitoredReleaseAge : CanaryAnalysis::kObservationWindow,
       .is_warming_up = fleet.is_warming_up});
  auto failure = config.analysis->find_failure(make_team_lookup(dependencies_.queries));
  // Healthy programs stop watching a deleted config too.
  if (!failure || (published.is_deletion && failure->stop.kind != Stop::Kind::refused)) return;
  const auto reason = fleet.refusal_reasons.find(failure->witness);
  failure->stop.config = published.address;
  mark_failed(published, std::move(failure->stop), reason != fleet.refusal_reasons.end() ? reason->second : nullptr);
}

// If the proposal fails, the next turn repeats it.
void ReleaseHealthMonitor::mark_failed(state::PublishedConfigStatus& published, Stop stop,
                                       const service::ReportedTextPtr& report) {
  if (published.stop && stop.inconclusive) return;
  const Timestamp now = dependencies_.clock.wall_time();
  const auto change = dependencies_.queries.get_change(published.change, now);
  if (!change || change->state != ChangeState::published) return;
  // The stepper judges these, and also says whether its own rollback has helped.
  if (change->is_baking() || (change->kind == ChangeKind::rollback && change->author == "system")) return;
  if (change->stop && (stop.inconclusive || !change->stop->inconclusive)) {
    published.stop = change->stop;  // Another of its configs has failed first.
    return;
  }
  const log::Command command =
      make_failure_command(dependencies_.queries, dependencies_.get_keyring().get(), *change, stop, report, now);
  if (!propose_and_wait(dependencies_.log, command.SerializeAsString(), kMarkFailedTimeout, stop_)) return;
  kLog.warn("instances fail with a published change", {{"change", published.change},
                                                       {"key", published.address},
                                                       {"reason", to_string(stop.kind)},
                                                       {"instance", stop.instances.front()}});
  published.stop = std::move(stop);
}

void run_release_health_monitor(const ReleaseHealthMonitorDependencies& dependencies, const std::stop_token& stop) {
  ReleaseHealthMonitor watcher(dependencies, stop);
  for (; !stop.stop_requested(); interruptible_sleep(kFailurePollInterval, stop))
    watcher.run_once();
}

}  // namespace cc::node
