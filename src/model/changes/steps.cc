#include "model/changes/steps.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "model/changes/errors.h"

namespace cc {
namespace {

// The reach of one step, as (share, instance count).
using Exposure = std::pair<std::uint32_t, std::uint32_t>;

std::vector<Exposure> step_exposures(const Steps& steps) {
  std::vector<Exposure> exposures;
  if (steps.instance_count != 0) exposures.emplace_back(0, steps.instance_count);
  for (const std::uint32_t share : steps.shares)
    exposures.emplace_back(share, 0);
  return exposures;
}

std::chrono::milliseconds total_duration(const Steps& steps) {
  return steps.interval * std::ssize(step_exposures(steps));
}

}  // namespace

std::string format_percent(std::uint32_t share) {
  std::string text = fmt::format("{}.{:02}", share / 100, share % 100);
  while (text.ends_with('0'))
    text.pop_back();
  if (text.ends_with('.')) text.pop_back();
  return text;
}

Result<std::uint32_t> percent_to_share(double percent) {
  const double share = std::round(percent * 100);
  if (!(share >= 1 && share <= kSlotCount) || std::abs(percent * 100 - share) > 1e-6)
    return fail(errors::InvalidPercent{});
  return static_cast<std::uint32_t>(share);
}

Steps Steps::defaults() {
  return {.instance_count = 1, .shares = {kSlotCount / 10, kSlotCount / 2, kSlotCount}, .interval = kDefaultInterval};
}

std::uint32_t Steps::next_share(std::uint32_t share) const {
  const auto next = std::ranges::upper_bound(shares, share);
  return next == shares.end() ? 0 : *next;
}

std::chrono::milliseconds Steps::required_bake_time() const {
  return bake_time.count() > 0
             ? bake_time
             : std::min<std::chrono::milliseconds>(kDefaultBakeSteps * interval, std::chrono::hours(1));
}

bool satisfies_required_steps(const Steps& steps, const Steps& required) {
  if (required.interval.count() <= 0) return true;
  const std::vector<Exposure> actual = step_exposures(steps), limits = step_exposures(required);
  for (std::int64_t i = 0; const Exposure& exposure : actual) {
    const auto required_index = static_cast<std::size_t>(steps.interval * i++ / required.interval);
    if (required_index < limits.size() && exposure > limits[required_index]) return false;
  }
  return total_duration(steps) >= total_duration(required);
}

Steps merge_required_steps(const Steps& first, const Steps& second) {
  Steps merged{.interval = std::max(first.interval, second.interval)};
  if (satisfies_required_steps(first, second)) {
    merged = first;
  } else if (satisfies_required_steps(second, first)) {
    merged = second;
  } else {
    std::vector<Exposure> longer = step_exposures(first), shorter = step_exposures(second);
    if (longer.size() < shorter.size()) longer.swap(shorter);
    for (std::size_t i = 0; i < longer.size(); ++i) {
      const auto [share, instances] = i < shorter.size() ? std::min(longer[i], shorter[i]) : longer[i];
      if (instances != 0) {
        merged.instance_count = instances;
      } else {
        merged.shares.push_back(share);
      }
    }
  }
  if (const auto bake_time = std::max(first.required_bake_time(), second.required_bake_time());
      bake_time > merged.required_bake_time())
    merged.bake_time = bake_time;
  merged.auto_rollback = first.auto_rollback && second.auto_rollback;
  merged.waits_for_restart = first.waits_for_restart || second.waits_for_restart;
  add_guards(merged, first);
  add_guards(merged, second);
  return merged;
}

void add_guards(Steps& steps, const Steps& other) {
  for (const Guard& guard : other.guards) {
    if (std::ranges::find(steps.guards, guard) == steps.guards.end()) steps.guards.push_back(guard);
  }
}

std::string to_string(const Steps& steps) {
  std::vector<std::string> parts;
  if (steps.instance_count != 0) parts.push_back(std::to_string(steps.instance_count));
  for (const std::uint32_t share : steps.shares)
    parts.push_back(format_percent(share) + "%");
  std::string text = fmt::format("{} every {}", fmt::join(parts, ","), format_duration(steps.interval));
  if (steps.bake_time.count() > 0) text += fmt::format(", bake {}", format_duration(steps.bake_time));
  return text;
}

std::string serialize(const Steps& steps) {
  boost::json::array guards;
  for (const Guard& guard : steps.guards) {
    guards.push_back(boost::json::object{{"prometheus", guard.prometheus_url},
                                         {"query", guard.query},
                                         {"webhook", guard.webhook_url},
                                         {"sealed_guard", guard.encrypted_credentials},
                                         {"stop", guard.stop_on_failure}});
  }
  boost::json::object stored{{"instances", steps.instance_count},  {"shares", boost::json::value_from(steps.shares)},
                             {"every_ms", steps.interval.count()}, {"bake_ms", steps.bake_time.count()},
                             {"promote", steps.publish},           {"auto_rollback", steps.auto_rollback},
                             {"guards", std::move(guards)}};
  if (steps.waits_for_restart) stored["waits_for_restart"] = true;
  return boost::json::serialize(stored);
}

Result<Steps> parse_steps(std::string_view text) {
  try {
    const boost::json::object stored = boost::json::parse(text).as_object();
    Steps steps{.instance_count = stored.at("instances").to_number<std::uint32_t>(),
                .shares = boost::json::value_to<std::vector<std::uint32_t>>(stored.at("shares")),
                .interval = std::chrono::milliseconds(stored.at("every_ms").to_number<std::int64_t>()),
                .publish = stored.at("promote").as_bool()};
    // The rules that 1.1.0 has stored end here.
    if (!stored.contains("guards")) return steps;
    steps.bake_time = std::chrono::milliseconds(stored.at("bake_ms").to_number<std::int64_t>());
    steps.auto_rollback = stored.at("auto_rollback").as_bool();
    steps.waits_for_restart = stored.contains("waits_for_restart");
    for (const boost::json::value& guard : stored.at("guards").as_array()) {
      const auto get = [&](const char* member) { return boost::json::value_to<std::string>(guard.at(member)); };
      steps.guards.push_back({.prometheus_url = get("prometheus"),
                              .query = get("query"),
                              .webhook_url = get("webhook"),
                              .encrypted_credentials = get("sealed_guard"),
                              .stop_on_failure = guard.at("stop").as_bool()});
    }
    return steps;
  } catch (const std::exception&) {
    return fail(errors::StoredChangeCorrupt{});
  }
}

}  // namespace cc
