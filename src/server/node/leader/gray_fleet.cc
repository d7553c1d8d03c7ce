#include "server/node/leader/gray_fleet.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

namespace cc::node {
namespace {

// After a node has stopped, the most patient client has come to another one within this time, and most within the
// other.
constexpr std::chrono::seconds kAllHaveReturned{40}, kMostHaveReturned{5};

}  // namespace

void GrayFleet::observe(std::span<const GrayRelease> group, const Sources& sources) {
  const Clock& clock = sources.clock;
  const bool is_resumed = common_.held && !group.front().held;
  common_ = group.front();
  const bool has_steps = common_.due != Wall{};
  now_ = clock.wall();
  if (configs_.empty()) {
    began_ = now_;
    has_taken_over_ = !common_.rule.members.empty() || now_ - common_.started > std::chrono::seconds(2);
  }
  const bool is_early = now_ - began_ < kAllHaveReturned;
  is_empty_ = true;
  may_return_ = is_cut_off_ = false;
  std::map<std::string, Config> before = std::exchange(configs_, {});
  for (const GrayRelease& release : group) {
    const auto known = before.find(release.key);
    const bool is_known = known != before.end() && known->second.content_revision == release.content_revision;
    CanaryAnalysis analysis =
        is_known ? std::move(known->second.analysis)
                 : CanaryAnalysis({.content = release.content_id,
                                   .since = release.content_revision,
                                   .is_shared = parts_of(release.key).application == sources.shared_application});
    CanaryAnalysis::Round round{.now = clock.wall(), .gray_contents = sources.gray_contents.at(release.key)};
    if (has_steps) round.step = common_.steps.every;
    if (has_steps && !common_.held) round.watched_for = CanaryAnalysis::Duration::max();
    const service::Fleet fleet = sources.survey(release.key);
    round.is_filling = is_early && (fleet.is_filling || (has_taken_over_ && fleet.has_missing_nodes));
    round.has_missing_nodes = fleet.has_missing_nodes;
    analysis.observe(fleet.instances, round);
    if (is_resumed) analysis.dismiss();
    const bool may_return =
        fleet.is_filling || fleet.has_missing_nodes || std::ranges::any_of(fleet.instances, [&](const Instance& each) {
          return each.is_waiter && !each.is_waiting && now_ - each.seen < kAllHaveReturned;
        });
    may_return_ = may_return_ || (may_return && is_early);
    is_cut_off_ = is_cut_off_ || fleet.is_cut_off;
    is_empty_ = is_empty_ && fleet.is_empty();
    configs_.emplace(release.key, Config{.content_revision = release.content_revision,
                                         .analysis = std::move(analysis),
                                         .rule = GrayMatcher(release.rule, release.key)});
  }
  std::map<std::string, Wall> chosen;
  for (const std::string& member : common_.rule.members)
    chosen.emplace(member, chosen_.contains(member) ? chosen_.at(member) : now_);
  chosen_ = std::move(chosen);
}

std::optional<Harm> GrayFleet::harm() const {
  std::optional<Harm> found;
  for (const auto& [key, config] : configs_) {
    auto harm = config.analysis.harm();
    if (!harm || (found && (found->is_conclusive || !harm->is_conclusive))) continue;
    if (configs_.size() > 1) harm->summary = fmt::format("{}: {}", key, harm->summary);
    found = std::move(harm);
  }
  return found;
}

bool GrayFleet::is_watched() const {
  return std::ranges::any_of(configs_ | std::views::values,
                             [](const Config& each) { return each.analysis.is_watched(each.rule); });
}

std::optional<Obstacle> GrayFleet::obstacle(bool promotes) const {
  // Otherwise a caller could hide refusals behind many instances of its own.
  if (is_cut_off_) return Obstacle{.text = "a node does not list all its instances in time", .may_take_long = true};
  const bool is_for_some = common_.rule.has_audience() || (common_.steps.instances == 0 && !chosen_.empty());
  for (const auto& [key, config] : configs_) {
    if (config.analysis.is_watched(config.rule)) {
      if (auto obstacle = config.analysis.obstacle(config.rule, promotes)) return obstacle;
    } else if (may_return_ && common_.steps.instances > 0) {
      return Obstacle{.text = "no instance waits now, but some may return after an outage", .may_take_long = true};
    } else if (promotes && is_for_some && !config.analysis.has_reached_any()) {
      return Obstacle{.text = "no instance has read it"};
    }
  }
  return std::nullopt;
}

bool GrayFleet::is_to_keep(const std::string& member) const {
  using Member = CanaryAnalysis::Member;
  bool is_known = false;
  for (const auto& [key, config] : configs_) {
    const Member state = config.analysis.state_of_member(member, chosen_.at(member));
    if (state == Member::gone) return false;
    is_known = is_known || state == Member::good;
  }
  // The leader replaces only its own choice: a name from a person may be misspelled.
  return is_known || common_.steps.instances == 0 || now_ - chosen_.at(member) < kMostHaveReturned;
}

std::optional<std::vector<std::string>> GrayFleet::remaining_members() const {
  const auto configs = configs_ | std::views::values;
  std::vector<std::string> kept;
  if (!common_.rule.slots.empty()) {
    if (std::ranges::none_of(configs, [](const Config& each) { return each.analysis.has_lost_all(); }))
      return std::nullopt;
    return kept;
  }
  for (const std::string& member : common_.rule.members) {
    if (is_to_keep(member)) kept.push_back(member);
  }
  if (kept.size() == common_.rule.members.size()) return std::nullopt;
  return kept;
}

std::vector<std::string> GrayFleet::further_members() const {
  const GraySteps& steps = common_.steps;
  const auto configs = configs_ | std::views::values;
  if (!common_.rule.slots.empty() || steps.instances == 0 ||
      std::ranges::any_of(configs, [](const Config& each) { return each.analysis.is_suspected(); }))
    return {};
  std::vector<std::string> members = common_.rule.members;
  const std::size_t had = members.size();
  // One that is not known yet may still return, and have the content.
  const auto is_known = [&](const std::string& member) {
    return std::ranges::any_of(configs, [&](const Config& each) {
      return each.analysis.state_of_member(member, now_) != CanaryAnalysis::Member::absent;
    });
  };
  if (!std::ranges::all_of(members, is_known)) return {};
  for (const Config& config : configs) {
    const std::size_t count = steps.tried.empty() ? steps.instances : 1;
    for (std::string& name : config.analysis.choose(config.rule, count, members, steps.tried))
      members.push_back(std::move(name));
  }
  members.erase(members.begin(), members.begin() + static_cast<std::ptrdiff_t>(had));
  return members;
}

}  // namespace cc::node
