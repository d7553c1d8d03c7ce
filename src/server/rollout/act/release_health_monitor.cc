#include "server/rollout/act/release_health_monitor.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "server/rollout/act/stop_command.h"

namespace cc::rollout {
namespace {

constexpr std::chrono::seconds kFailurePollInterval{1};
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
        (!published.stop || published.stop->inconclusive || config.may_be_undone))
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
       .is_warming_up = fleet.is_warming_up,
       .has_missing_nodes = fleet.has_missing_nodes || fleet.is_truncated});
  auto failure = select_strongest(config.analysis->find_failures(make_team_lookup(dependencies_.queries)));
  // Healthy programs stop watching a deleted config too.
  if (!failure || (published.is_deletion && failure->stop.kind != Stop::Kind::refused)) return;
  // Without controls or an experiment, one instance and logged errors prove too little.
  if (failure->symptom == Symptom::logging || (failure->proof == Failure::Proof::one_instance && !failure->is_settled))
    return;
  if (const auto reason = fleet.refusal_reasons.find(failure->witness); reason != fleet.refusal_reasons.end())
    failure->report = reason->second;
  failure->stop.config = published.address;
  act_on(config, *std::move(failure));
}

bool ReleaseHealthMonitor::is_production_without_steps(const Change& change) const {
  const auto environments = dependencies_.queries.list_environments().value_or(std::vector<Environment>());
  const auto environment = std::ranges::find(environments, change.environment, &Environment::name);
  return environment != environments.end() && environment->production && !environment->steps && !change.steps;
}

// If a proposal fails, the next turn repeats it.
void ReleaseHealthMonitor::act_on(WatchedConfig& config, Failure failure) {
  state::PublishedConfigStatus& published = config.published;
  const auto is_recorded = [&](const std::optional<Stop>& stop) {
    return stop && (failure.stop.inconclusive || !stop->inconclusive);
  };
  if (is_recorded(published.stop) && !config.may_be_undone) return;
  const auto change = dependencies_.queries.get_change(published.change, dependencies_.clock.wall_time());
  if (!change || change->state != ChangeState::published) return;
  // The stepper judges the former. After the latter, instances may still suffer from the change that it has undone.
  if (change->is_baking() || (change->kind == ChangeKind::rollback && change->author == "system")) return;
  config.may_be_undone = config.may_be_undone && dependencies_.is_upgraded() && is_production_without_steps(*change);
  failure.is_universal = failure.is_universal && config.may_be_undone;
  const auto risks = failure.is_universal ? dependencies_.find_risks(change->number) : service::RollbackRisks();
  if (!risks) return;
  const Verdict verdict = judge_without_steps(*change, failure, *risks, config.analysis->has_worked());
  // Another of its configs may have failed first.
  const bool is_news = verdict.action == Verdict::Action::roll_back || !is_recorded(change->stop);
  if (is_news && !enforce(dependencies_, *change, verdict, "")) return;
  published.stop = is_news ? verdict.failure.stop : change->stop;
  if (failure.is_universal) config.may_be_undone = false;
}

void run_release_health_monitor(const Dependencies& dependencies, const std::stop_token& stop) {
  ReleaseHealthMonitor watcher(dependencies, stop);
  for (; !stop.stop_requested(); interruptible_sleep(kFailurePollInterval, stop))
    watcher.run_once();
}

}  // namespace cc::rollout
