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

// The reach of one step, as (share, instance count).
using Exposure = std::pair<std::uint32_t, std::uint32_t>;

std::vector<Exposure> step_exposures(const RequiredRolloutSteps& steps) {
  std::vector<Exposure> exposures;
  if (steps.instance_count != 0) exposures.emplace_back(0, steps.instance_count);
  for (const std::uint32_t share : steps.shares)
    exposures.emplace_back(share, 0);
  return exposures;
}

}  // namespace

RequiredRolloutSteps RequiredRolloutSteps::from_gray_steps(const GraySteps& steps) {
  return {.instance_count = steps.instances, .shares = steps.shares, .interval = steps.interval};
}

GraySteps RequiredRolloutSteps::to_gray_steps() const {
  return {.instances = instance_count, .shares = shares, .interval = interval, .promote = true};
}

bool satisfies_required_steps(const RequiredRolloutSteps& steps, const RequiredRolloutSteps& required) {
  const std::vector<Exposure> actual = step_exposures(steps), limits = step_exposures(required);
  if (required.interval.count() <= 0) return true;
  for (std::size_t i = 0; i <= actual.size(); ++i) {
    const auto required_index =
        static_cast<std::size_t>(steps.interval * static_cast<std::int64_t>(i) / required.interval);
    if (required_index < limits.size() && (i == actual.size() || actual[i] > limits[required_index])) return false;
  }
  return true;
}

RequiredRolloutSteps merge_required_steps(const RequiredRolloutSteps& first, const RequiredRolloutSteps& second) {
  if (satisfies_required_steps(first, second)) return first;
  if (satisfies_required_steps(second, first)) return second;
  std::vector<Exposure> longer = step_exposures(first), shorter = step_exposures(second);
  if (longer.size() < shorter.size()) longer.swap(shorter);
  RequiredRolloutSteps merged{.interval = std::max(first.interval, second.interval)};
  for (std::size_t i = 0; i < longer.size(); ++i) {
    const auto [share, instances] = i < shorter.size() ? std::min(longer[i], shorter[i]) : longer[i];
    if (instances != 0) {
      merged.instance_count = instances;
    } else {
      merged.shares.push_back(share);
    }
  }
  return merged;
}

std::string to_string(const RequiredRolloutSteps& steps) {
  std::vector<std::string> parts;
  if (steps.instance_count != 0) parts.push_back(std::to_string(steps.instance_count));
  for (const std::uint32_t share : steps.shares)
    parts.push_back(format_slot_percent(share) + "%");
  return fmt::format("{} every {}", fmt::join(parts, ","), format_duration(steps.interval));
}

std::string make_rollout_name(std::uint64_t revision) {
  return fmt::format("{}{}", kRolloutPrefix, revision);
}

std::optional<std::uint64_t> parse_rollout_revision(std::string_view gray_name) {
  if (!gray_name.starts_with(kRolloutPrefix)) return std::nullopt;
  const std::string_view digits = gray_name.substr(kRolloutPrefix.size());
  std::uint64_t revision = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), revision);
  return make_rollout_name(revision) == gray_name ? std::optional(revision) : std::nullopt;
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
