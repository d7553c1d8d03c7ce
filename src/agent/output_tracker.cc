#include "agent/output_tracker.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace cc::agent {
namespace {

// Excludes the revision, so that a rolled-back config hashes as it did before.
std::size_t hash_config(const FetchedConfig& config) {
  return std::hash<std::string>()(fmt::format("{} {} {}", to_string(config.format), config.is_secret, config.content));
}

std::string redact_reason(const FetchedConfig& config, const OutputStatus& status,
                          const std::vector<const FetchedConfig*>& referenced) {
  if (status.details.empty()) return status.reason;
  const bool can_read_all = std::ranges::all_of(referenced, [&](const FetchedConfig* other) {
    // Permissions are given for an environment and an application.
    const ConfigAddressParts own_parts = split_config_address(config.address),
                             other_parts = split_config_address(other->address);
    return (config.is_secret || !other->is_secret) && other_parts.environment == own_parts.environment &&
           other_parts.application == own_parts.application;
  });
  if (!can_read_all) return fmt::format("{}; the log of the instance has the details", status.reason);
  return fmt::format("{}: {}", status.reason, status.details);
}

}  // namespace

void OutputTracker::set_status(const std::string& output, const std::vector<std::string>& selectors,
                               const ConfigSet& configs, const OutputStatus& status) {
  OutputState& tracked = outputs_[output];
  const std::vector<const FetchedConfig*> used = select_configs(configs, selectors);
  std::map<std::string, std::size_t> hashes;
  for (const FetchedConfig* config : used)
    hashes.emplace(config->address, hash_config(*config));
  if (!status.keeps_old_content) tracked.applied_hashes.clear();
  std::set<std::string> changed;
  for (const auto& [address, hash] : hashes) {
    const auto before = tracked.applied_hashes.find(address);
    if (before == tracked.applied_hashes.end() || before->second != hash) changed.insert(address);
  }
  if (changed.empty() && status.applies_to_last_change) {
    changed = tracked.last_applied_addresses;
    for (const std::string& address : changed)
      tracked.applied_hashes.erase(address);
  }
  if (status.state == ApplyState::applied) {
    tracked.applied_hashes = hashes;
    tracked.affected_addresses.clear();
    if (!changed.empty()) tracked.last_applied_addresses = std::move(changed);
  } else if (!changed.empty()) {  // If nothing differs, the rollback has not succeeded yet.
    tracked.affected_addresses = std::move(changed);
  }
  std::vector<const FetchedConfig*> referenced = select_configs(configs, status.referenced_configs);
  referenced.insert(referenced.end(), used.begin(), used.end());
  tracked.reports.clear();
  for (const FetchedConfig* config : used) {
    ConfigReport& report =
        tracked.reports.emplace_back(ConfigReport{.address = config->address, .revision = config->revision});
    if (!tracked.affected_addresses.contains(config->address)) continue;
    report.state = status.state;
    report.reason = redact_reason(*config, status, referenced);
  }
}

void OutputTracker::mark_applying(const std::string& output, const std::vector<std::string>& selectors,
                                  const ConfigSet& configs) {
  const auto matches = [](const ConfigReport& report, const FetchedConfig* config) {
    return report.address == config->address && report.revision == config->revision;
  };
  if (std::ranges::equal(outputs_[output].reports, select_configs(configs, selectors), matches)) return;
  set_status(output, selectors, configs, {.state = ApplyState::applying});
}

std::vector<ConfigReport> OutputTracker::reports() const {
  std::map<std::string_view, const ConfigReport*> worst;
  for (const auto& [name, output] : outputs_) {
    for (const ConfigReport& report : output.reports) {
      const ConfigReport*& known = worst[report.address];
      // On a tie, prefer the longer reason: the other output is often just waiting for this one.
      if (known == nullptr ||
          std::pair(report.state, report.reason.size()) > std::pair(known->state, known->reason.size()))
        known = &report;
    }
  }
  std::vector<ConfigReport> result;
  result.reserve(worst.size());
  for (const auto& [address, report] : worst)
    result.push_back(*report);
  return result;
}

}  // namespace cc::agent
