#include "model/rollout.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "model/gray.h"

namespace cc {
namespace {

constexpr std::string_view kRolloutPrefix = "rollout-";

// A share, and the instances beside it.
using Reach = std::pair<std::uint32_t, std::uint32_t>;

std::vector<Reach> reach_by_step(const RequiredSteps& steps) {
  std::vector<Reach> all;
  if (steps.instances != 0) all.emplace_back(0, steps.instances);
  for (const std::uint32_t share : steps.shares)
    all.emplace_back(share, 0);
  return all;
}

}  // namespace

RequiredSteps RequiredSteps::of(const GraySteps& steps) {
  return {.instances = steps.instances, .shares = steps.shares, .every = steps.every};
}

GraySteps RequiredSteps::with_promotion() const {
  return {.instances = instances, .shares = shares, .every = every, .promote = true};
}

bool is_as_careful(const RequiredSteps& steps, const RequiredSteps& required) {
  const std::vector<Reach> given = reach_by_step(steps), limits = reach_by_step(required);
  if (required.every.count() <= 0) return true;
  for (std::size_t i = 0; i <= given.size(); ++i) {
    const auto then = static_cast<std::size_t>(steps.every * static_cast<std::int64_t>(i) / required.every);
    if (then < limits.size() && (i == given.size() || given[i] > limits[then])) return false;
  }
  return true;
}

RequiredSteps steps_for_both(const RequiredSteps& first, const RequiredSteps& second) {
  if (is_as_careful(first, second)) return first;
  if (is_as_careful(second, first)) return second;
  std::vector<Reach> longer = reach_by_step(first), shorter = reach_by_step(second);
  if (longer.size() < shorter.size()) longer.swap(shorter);
  RequiredSteps both{.every = std::max(first.every, second.every)};
  for (std::size_t i = 0; i < longer.size(); ++i) {
    const auto [share, instances] = i < shorter.size() ? std::min(longer[i], shorter[i]) : longer[i];
    if (instances != 0) {
      both.instances = instances;
    } else {
      both.shares.push_back(share);
    }
  }
  return both;
}

std::string to_string(const RequiredSteps& steps) {
  std::vector<std::string> parts;
  if (steps.instances != 0) parts.push_back(std::to_string(steps.instances));
  for (const std::uint32_t share : steps.shares)
    parts.push_back(percent_text(share) + "%");
  return fmt::format("{} every {}", fmt::join(parts, ","), format_duration(steps.every));
}

std::string rollout_name(std::uint64_t revision) {
  return fmt::format("{}{}", kRolloutPrefix, revision);
}

std::optional<std::uint64_t> start_of_rollout(std::string_view gray_name) {
  if (!gray_name.starts_with(kRolloutPrefix)) return std::nullopt;
  const std::string_view digits = gray_name.substr(kRolloutPrefix.size());
  std::uint64_t revision = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), revision);
  return rollout_name(revision) == gray_name ? std::optional(revision) : std::nullopt;
}

std::string_view to_string(RolloutStatus::Phase phase) {
  switch (phase) {
    case RolloutStatus::Phase::rolling_out:
      return "rolling out";
    case RolloutStatus::Phase::paused:
      return "paused";
    case RolloutStatus::Phase::published:
      return "published";
    case RolloutStatus::Phase::abandoned:
      return "abandoned";
  }
  std::unreachable();
}

}  // namespace cc
