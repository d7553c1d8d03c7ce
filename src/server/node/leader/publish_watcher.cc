#include "server/node/leader/publish_watcher.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "server/service/configs/command_conversion.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

using FailureMark = state::PublishedContent::Mark;

constexpr std::chrono::seconds kLookForHarm{1}, kTimeoutOfMark{5};
constexpr std::chrono::milliseconds kTimeForSurveys{250};  // in a round
constexpr std::size_t kLookUpsInRound = 1000;
constexpr std::uint64_t kKeptAnalyses = 100;  // each has memory for every instance
// A config stays for so long after the nodes have named it last: one may not answer, and a loss takes time to show.
constexpr std::chrono::seconds kStaysWatched{30};

}  // namespace

void PublishWatcher::run_once() {
  const Mono began = of_.clock.now();
  for (std::string& key : of_.changed_configs()) {
    Mono& until = watched_[std::move(key)].until;
    until = std::max<Mono>(until, began + kStaysWatched);
  }
  std::erase_if(watched_, [&](const auto& each) { return each.second.until < began; });
  if (watched_.empty()) return;
  look_up_releases();
  const Mono end = of_.clock.now() + kTimeForSurveys;
  for (WatchedConfig* const config : next_turns()) {
    if (stop_.stop_requested() || of_.clock.now() > end) break;
    survey(*config);
  }
  for (auto& [key, config] : watched_) {
    if (config.turn + kKeptAnalyses <= turns_) config.analysis.reset();
  }
}

void PublishWatcher::look_up_releases() {
  std::vector<std::string> keys;
  for (auto next = watched_.upper_bound(looked_up_); keys.size() < std::min(kLookUpsInRound, watched_.size()); ++next) {
    if (next == watched_.end()) next = watched_.begin();
    keys.push_back(next->first);
  }
  looked_up_ = keys.back();
  auto found = of_.queries.published_contents(keys);
  if (!found) return;  // the state is being replaced or cannot be read, which is reported elsewhere
  for (state::PublishedContent& published : *found) {
    WatchedConfig& config = watched_.at(published.key);
    if (published.revision == config.published.revision) {
      published.mark = std::max(config.published.mark, published.mark);  // the own one may not be committed yet
      config.published = std::move(published);
    } else {
      config = {.until = config.until, .published = std::move(published), .turn = config.turn};
    }
  }
}

// First one config of each revision, then a second one of each, and so on. So an import does not hide a single publish.
std::vector<PublishWatcher::WatchedConfig*> PublishWatcher::next_turns() {
  const Wall oldest = of_.clock.wall() - kOldestRelease;
  std::vector<std::pair<std::size_t, WatchedConfig*>> ranked;
  for (auto& [key, config] : watched_) {
    const state::PublishedContent& published = config.published;
    // Instances that return from a gray release get the published content anew, and may still suffer from the other.
    if (published.has_newer_gray) continue;
    if (published.revision != 0 && published.time >= oldest && published.mark != FailureMark::conclusive)
      ranked.emplace_back(0, &config);
  }
  std::ranges::sort(ranked, {},
                    [](const auto& each) { return std::tie(each.second->turn, each.second->published.key); });
  std::map<Revision, std::size_t> seen;
  for (auto& [rank, config] : ranked)
    rank = seen[config->published.revision]++;
  std::ranges::sort(
      ranked, {}, [](const auto& each) { return std::tie(each.first, each.second->turn, each.second->published.key); });
  std::vector<WatchedConfig*> turns;
  for (const auto& each : ranked | std::views::take(kSurveysInRound))
    turns.push_back(each.second);
  return turns;
}

void PublishWatcher::survey(WatchedConfig& config) {
  state::PublishedContent& published = config.published;
  config.turn = ++turns_;
  const Wall now = of_.clock.wall();
  const service::Fleet fleet = of_.fleet(published.key);
  const bool is_applying = std::ranges::any_of(fleet.instances, [&](const Instance& each) {
    return each.content == published.content && each.report == Report::applying;
  });
  if (is_applying) {
    config.was_applying = true;
    config.until = of_.clock.now() + CanaryAnalysis::kWatchedFor;
  }
  if (!config.analysis) {
    config.analysis = std::make_unique<CanaryAnalysis>(
        CanaryAnalysis::Subject{.content = published.content,
                                .since = published.content,
                                .is_shared = parts_of(published.key).application == of_.shared_application});
  }
  config.analysis->observe(fleet.instances,
                           {.now = now,
                            .watched_for = config.was_applying ? kOldestRelease : CanaryAnalysis::kWatchedFor,
                            .is_filling = fleet.is_filling});
  if (const std::optional<Harm> harm = config.analysis->harm()) mark(published, *harm);
}

// If the proposal fails, the next turn repeats it.
void PublishWatcher::mark(state::PublishedContent& published, const Harm& harm) {
  const FailureMark wanted = harm.is_conclusive ? FailureMark::conclusive : FailureMark::inconclusive;
  if (published.mark >= wanted) return;
  log::Command command = system_command(of_.clock.wall());
  log::RecordFailure& what = *command.mutable_record_failure();
  service::put(ConfigKey::of(parts_of(published.key)), *what.mutable_key());
  what.set_revision(published.revision);
  what.set_reason(harm.summary);
  what.set_inconclusive(!harm.is_conclusive);
  if (!propose_and_wait(of_.log, command.SerializeAsString(), kTimeoutOfMark, stop_)) return;
  published.mark = wanted;
  kLog.warn("instances fail with a published release",
            {{"key", published.key}, {"revision", published.revision}, {"reason", harm.summary}});
}

void watch_publishes(const PublishWatching& watching, const std::stop_token& stop) {
  PublishWatcher watcher(watching, stop);
  for (; !stop.stop_requested(); interruptible_sleep(kLookForHarm, stop))
    watcher.run_once();
}

}  // namespace cc::node
