#include "server/node/leader/gray_fleet.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

namespace cc::node {
namespace {

// After a node has stopped, the most patient client has come to another one within this time, and most within the
// other.
constexpr std::chrono::seconds kMaxReconnectTime{40}, kTypicalReconnectTime{5};

}  // namespace

void GrayFleet::observe(std::span<const GrayRelease> group, const Dependencies& dependencies) {
  const Clock& clock = dependencies.clock;
  const bool is_resumed = common_.paused && !group.front().paused;
  common_ = group.front();
  const bool has_steps = common_.due_at != Timestamp{};
  now_ = clock.wall_time();
  if (configs_.empty()) {
    started_at_ = now_;
    has_taken_over_ = !common_.rule.members.empty() || now_ - common_.started_at > std::chrono::seconds(2);
  }
  const bool is_early = now_ - started_at_ < kMaxReconnectTime;
  is_empty_ = true;
  can_return_ = is_truncated_ = false;
  std::map<std::string, Config> before = std::exchange(configs_, {});
  for (const GrayRelease& release : group) {
    const auto known = before.find(release.address);
    const bool is_known = known != before.end() && known->second.content_revision == release.content_revision;
    CanaryAnalysis analysis = is_known
                                  ? std::move(known->second.analysis)
                                  : CanaryAnalysis({.content_id = release.content_id,
                                                    .since_revision = release.content_revision,
                                                    .is_shared = split_config_address(release.address).application ==
                                                                 dependencies.shared_application});
    CanaryAnalysis::Round round{.now = clock.wall_time(),
                                .gray_contents = dependencies.gray_contents.at(release.address)};
    if (has_steps) round.step_duration = common_.steps.interval;
    if (has_steps && !common_.paused) round.observation_window = CanaryAnalysis::Duration::max();
    const service::ConfigInstancesSnapshot fleet = dependencies.query_config_instances(release.address);
    round.is_warming_up = is_early && (fleet.is_warming_up || (has_taken_over_ && fleet.has_missing_nodes));
    round.has_missing_nodes = fleet.has_missing_nodes;
    analysis.observe(fleet.instances, round);
    if (is_resumed) analysis.dismiss_evidence();
    const bool can_return =
        fleet.is_warming_up || fleet.has_missing_nodes ||
        std::ranges::any_of(fleet.instances, [&](const ClientInstance& instance) {
          return instance.is_watcher && !instance.is_waiting && now_ - instance.last_seen_at < kMaxReconnectTime;
        });
    can_return_ = can_return_ || (can_return && is_early);
    is_truncated_ = is_truncated_ || fleet.is_truncated;
    is_empty_ = is_empty_ && fleet.is_known_to_have_no_instances();
    configs_.emplace(release.address, Config{.content_revision = release.content_revision,
                                             .analysis = std::move(analysis),
                                             .rule = GrayMatcher(release.rule, release.address)});
  }
  std::map<std::string, Timestamp> chosen;
  for (const std::string& member : common_.rule.members)
    chosen.emplace(member, selected_at_.contains(member) ? selected_at_.at(member) : now_);
  selected_at_ = std::move(chosen);
}

std::optional<CanaryFailure> GrayFleet::find_failure(const TeamLookup& find_team) const {
  std::optional<CanaryFailure> found;
  for (const auto& [key, config] : configs_) {
    auto failure = config.analysis.find_failure(find_team);
    if (!failure || (found && (found->is_conclusive || !failure->is_conclusive))) continue;
    if (configs_.size() > 1) failure->summary = fmt::format("{}: {}", key, failure->summary);
    found = std::move(failure);
  }
  return found;
}

bool GrayFleet::is_observable() const {
  return std::ranges::any_of(configs_ | std::views::values,
                             [](const Config& config) { return config.analysis.is_observable(config.rule); });
}

std::optional<StepBlocker> GrayFleet::find_blocker(bool is_promotion) const {
  // Otherwise a caller could hide refusals behind many instances of its own.
  if (is_truncated_)
    return StepBlocker{.text = "a node does not list all its instances in time", .is_long_running = true};
  const bool is_for_some = common_.rule.has_audience() || (common_.steps.instances == 0 && !selected_at_.empty());
  for (const auto& [key, config] : configs_) {
    if (config.analysis.is_observable(config.rule)) {
      if (auto blocker = config.analysis.find_blocker(config.rule, is_promotion)) return blocker;
    } else if (can_return_ && common_.steps.instances > 0) {
      return StepBlocker{.text = "no instance waits now, but some may return after an outage", .is_long_running = true};
    } else if (is_promotion && is_for_some && !config.analysis.has_exposed_instances()) {
      return StepBlocker{.text = "no instance has read it"};
    }
  }
  return std::nullopt;
}

bool GrayFleet::should_keep(const std::string& member) const {
  using Member = CanaryAnalysis::MemberState;
  bool is_known = false;
  for (const auto& [key, config] : configs_) {
    const Member state = config.analysis.member_state(member, selected_at_.at(member));
    if (state == Member::lost) return false;
    is_known = is_known || state == Member::healthy;
  }
  // The leader replaces only its own choice: a name from a person may be misspelled.
  return is_known || common_.steps.instances == 0 || now_ - selected_at_.at(member) < kTypicalReconnectTime;
}

std::optional<std::vector<std::string>> GrayFleet::remaining_members() const {
  const auto configs = configs_ | std::views::values;
  std::vector<std::string> retained;
  if (!common_.rule.slots.empty()) {
    if (std::ranges::none_of(configs, [](const Config& config) { return config.analysis.are_all_exposed_lost(); }))
      return std::nullopt;
    return retained;
  }
  for (const std::string& member : common_.rule.members) {
    if (should_keep(member)) retained.push_back(member);
  }
  if (retained.size() == common_.rule.members.size()) return std::nullopt;
  return retained;
}

std::vector<std::string> GrayFleet::select_extra_members() const {
  const GraySteps& steps = common_.steps;
  const auto configs = configs_ | std::views::values;
  if (!common_.rule.slots.empty() || steps.instances == 0 ||
      std::ranges::any_of(configs, [](const Config& config) { return config.analysis.is_failure_suspected(); }))
    return {};
  std::vector<std::string> members = common_.rule.members;
  const std::size_t existing_count = members.size();
  // One that is not known yet may still return, and have the content.
  const auto is_known = [&](const std::string& member) {
    return std::ranges::any_of(configs, [&](const Config& config) {
      return config.analysis.member_state(member, now_) != CanaryAnalysis::MemberState::absent;
    });
  };
  if (!std::ranges::all_of(members, is_known)) return {};
  for (const Config& config : configs) {
    const std::size_t count = steps.tried_members.empty() ? steps.instances : 1;
    for (std::string& name : config.analysis.select_members(config.rule, count, members, steps.tried_members))
      members.push_back(std::move(name));
  }
  members.erase(members.begin(), members.begin() + static_cast<std::ptrdiff_t>(existing_count));
  return members;
}

}  // namespace cc::node
