#include "operations/drill/verdict.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace cc::drill {
namespace {

// These alerts sum up requests, load, elections or restarts of the last minutes or hours. A drill can cause them
// rightly, and they last longer than a fault.
constexpr std::string_view kSymptoms[] = {"ConfigCenterAvailabilityBurnsFast",
                                          "ConfigCenterAvailabilityBurnsSlowly",
                                          "ConfigCenterCommitSlow",
                                          "ConfigCenterErrors",
                                          "ConfigCenterLatencyBurnsFast",
                                          "ConfigCenterLatencyBurnsSlowly",
                                          "ConfigCenterLeaderChangesOften",
                                          "ConfigCenterLogWriteSlow",
                                          "ConfigCenterRestarts",
                                          "ConfigCenterSlowRequests",
                                          "ConfigCenterWatchersLate",
                                          "DiskFillingUp",
                                          "HostBusy"};

// The warnings that mean a loss of redundancy. With one of them, the next fault could cause an outage.
constexpr std::string_view kDegraded[] = {"ComponentDown",
                                          "ConfigCenterArchiveBehind",
                                          "ConfigCenterBackupFails",
                                          "ConfigCenterEdgeCopyBehind",
                                          "ConfigCenterFollowerBehind",
                                          "ConfigCenterPeerUnreachable",
                                          "ConfigCenterStale",
                                          "LoadBalancerNodeDown",
                                          "PostgresReplicaDetached",
                                          "PostgresReplicationBehind",
                                          "PostgresSlotUnused",
                                          "RedisReplicationBroken",
                                          "VirtualAddressNotWatched"};

bool is_listed(const Alert& alert, std::span<const std::string_view> names) {
  return std::ranges::find(names, std::string_view(alert.name)) != names.end();
}

bool matches_any(const Alert& alert, const std::vector<AlertPattern>& patterns) {
  return std::ranges::any_of(patterns, [&](const AlertPattern& each) { return alert.matches(each); });
}

bool has_arrived(const AlertPattern& pattern, const std::vector<FiredAlert>& alerts) {
  return std::ranges::any_of(
      alerts, [&](const FiredAlert& each) { return each.alert.delivered && each.alert.matches(pattern); });
}

}  // namespace

bool Alert::matches(const AlertPattern& pattern) const {
  return name == pattern.name && std::ranges::includes(labels, pattern.labels);
}

std::string Alert::text() const {
  std::vector<std::string> subject;
  for (const std::string_view label : {"job", "host", "server", "peer", "slot_name", "application_name"}) {
    // Other alerts have the kind of the part in their name.
    if (label == "job" && name != "ComponentDown") continue;
    if (const auto found = labels.find(std::string(label)); found != labels.end()) subject.push_back(found->second);
  }
  return subject.empty() ? name : fmt::format("{} ({})", name, fmt::join(subject, ", "));
}

bool is_judged(const Alert& alert) {
  return !alert.custom && !is_listed(alert, kSymptoms);
}

bool means_unhealthy(const Alert& alert) {
  return is_judged(alert) && (alert.matches({alert.name, {{"severity", "critical"}}}) || is_listed(alert, kDegraded));
}

std::string_view to_string(Problem::Type type) noexcept {
  switch (type) {
    case Problem::Type::missing_alert:
      return "missing_alert";
    case Problem::Type::undelivered_alert:
      return "undelivered_alert";
    case Problem::Type::wrong_alert:
      return "wrong_alert";
    case Problem::Type::failed_reads:
      return "failed_reads";
    case Problem::Type::lost_changes:
      return "lost_changes";
    case Problem::Type::stalled:
      return "stalled";
    case Problem::Type::not_well:
      return "not_well";
  }
  std::unreachable();
}

bool has_required_alerts(const Fault& fault, const std::vector<FiredAlert>& alerts) {
  return std::ranges::all_of(fault.required, [&](const AlertPattern& each) { return has_arrived(each, alerts); });
}

std::vector<Problem> judge(const Fault& fault, const Observation& seen) {
  using enum Problem::Type;
  std::vector<Problem> problems;
  for (const AlertPattern& required : fault.required) {
    if (has_arrived(required, seen.alerts)) continue;
    const bool fired =
        std::ranges::any_of(seen.alerts, [&](const FiredAlert& each) { return each.alert.matches(required); });
    problems.push_back({fired ? undelivered_alert : missing_alert, Alert{required.name, required.labels}.text()});
  }
  for (const FiredAlert& each : seen.alerts) {
    if (is_judged(each.alert) && !matches_any(each.alert, fault.required) && !matches_any(each.alert, fault.allowed))
      problems.push_back({wrong_alert, each.alert.text()});
  }
  if (!fault.outage && seen.clients.reads.failed > 0)
    problems.push_back({failed_reads, fmt::format("{} ({})", seen.clients.reads.failed, seen.clients.read_error)});
  if (const std::uint64_t lost = seen.clients.lost.value_or(0); lost > 0)
    problems.push_back({lost_changes, std::to_string(lost)});
  if (seen.stalled) problems.push_back({stalled, seen.stalled->message, *seen.stalled});
  if (!seen.well_after) problems.push_back({not_well, seen.error.message, seen.error});
  return problems;
}

}  // namespace cc::drill
