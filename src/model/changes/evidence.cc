#include "model/changes/evidence.h"

#include <array>
#include <utility>

#include <boost/json.hpp>

#include "model/changes/errors.h"

namespace cc {
namespace {

// The end in Unix milliseconds, and then the three counts of the canaries and those of the controls.
using StoredWindow = std::array<std::uint64_t, 7>;

RequestCounts add_counts(const RequestCounts& a, const RequestCounts& b) {
  return {a.completed + b.completed, a.failed + b.failed, a.slow + b.slow};
}

}  // namespace

void Evidence::add_requests(std::span<const RequestWindow> windows) {
  for (const RequestWindow& window : windows) {
    if (!requests.empty() && window.end <= requests.back().end) continue;
    if (requests.size() == kMaxWindows) {
      for (std::size_t i = 0; i < kMaxWindows / 2; ++i) {
        const RequestWindow first = requests[2 * i], second = requests[2 * i + 1];
        requests[i] = {second.end, add_counts(first.canaries, second.canaries),
                       add_counts(first.controls, second.controls)};
      }
      requests.resize(kMaxWindows / 2);
    }
    requests.push_back(window);
  }
}

std::string serialize(const Evidence& evidence) {
  std::vector<StoredWindow> windows;
  windows.reserve(evidence.requests.size());
  for (const auto& [end, canaries, controls] : evidence.requests) {
    windows.push_back({static_cast<std::uint64_t>(end.time_since_epoch().count()), canaries.completed, canaries.failed,
                       canaries.slow, controls.completed, controls.failed, controls.slow});
  }
  boost::json::object stored{{"healthy", evidence.healthy},
                             {"validated", evidence.validated},
                             {"running", evidence.running},
                             {"unobserved", evidence.unobserved},
                             {"restart_keys", boost::json::value_from(evidence.restart_keys)},
                             {"requests", boost::json::value_from(windows)}};
  if (evidence.has_started) stored["has_started"] = true;
  if (!evidence.overridden_keys.empty()) stored["overridden_keys"] = boost::json::value_from(evidence.overridden_keys);
  if (evidence.unusable_metrics != 0) stored["unusable_metrics"] = evidence.unusable_metrics;
  if (evidence.experiment) stored["experiment"] = to_stored_json(*evidence.experiment);
  return boost::json::serialize(stored);
}

Result<Evidence> parse_evidence(std::string_view text) {
  try {
    const boost::json::value stored = boost::json::parse(text);
    const auto get = [&](const char* member) { return stored.at(member).to_number<std::uint64_t>(); };
    Evidence evidence{.healthy = get("healthy"),
                      .validated = get("validated"),
                      .running = get("running"),
                      .unobserved = get("unobserved"),
                      .restart_keys = boost::json::value_to<std::vector<std::string>>(stored.at("restart_keys"))};
    for (const StoredWindow& row : boost::json::value_to<std::vector<StoredWindow>>(stored.at("requests"))) {
      evidence.requests.push_back(
          {Timestamp(std::chrono::milliseconds(row[0])), {row[1], row[2], row[3]}, {row[4], row[5], row[6]}});
    }
    const boost::json::object& members = stored.as_object();
    evidence.has_started = members.contains("has_started");
    if (const auto* const keys = members.if_contains("overridden_keys"))
      evidence.overridden_keys = boost::json::value_to<std::vector<std::string>>(*keys);
    if (members.contains("unusable_metrics")) evidence.unusable_metrics = get("unusable_metrics");
    if (const auto* const experiment = members.if_contains("experiment"))
      evidence.experiment = parse_stored_experiment(*experiment);
    return evidence;
  } catch (const std::exception&) {
    return fail(errors::StoredChangeCorrupt{});
  }
}

}  // namespace cc
