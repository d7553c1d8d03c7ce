#include "agent/apply_status_tracker.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "agent/secret_redactor.h"

namespace cc::agent {
namespace {

// Excludes the revision, so that a rolled-back config hashes as it did before.
std::size_t hash_config(const FetchedConfig& config) {
  return std::hash<std::string>()(fmt::format("{} {} {}", to_string(config.format), config.is_secret,
                                              config.missing_secrets ? config.encrypted_content : config.content));
}

}  // namespace

void ApplyStatusTracker::set_status(const std::string& destination_id, const std::vector<std::string>& selectors,
                                    const ConfigSet& configs, const ApplyStatus& status) {
  OutputState& tracked = outputs_[destination_id];
  const std::vector<const FetchedConfig*> used = select_configs(configs, selectors);
  std::map<std::string, std::size_t> hashes;
  for (const FetchedConfig* config : used)
    hashes.emplace(config->address, hash_config(*config));
  std::vector<FetchedConfig> secret_configs;
  for (const FetchedConfig* config : used) {
    if (!config->has_secrets()) continue;
    secret_configs.push_back(*config);
    if (std::ranges::count(tracked.secret_configs, *config) == 0) tracked.secret_configs.push_back(*config);
  }
  if (is_success(status.state) && tracked.secret_configs != secret_configs)
    tracked.earlier_secret_configs = std::exchange(tracked.secret_configs, std::move(secret_configs));
  if (!status.keeps_old_content) tracked.applied_hashes.clear();
  std::set<std::string> changed;
  for (const auto& [address, hash] : hashes) {
    const auto before = tracked.applied_hashes.find(address);
    if (before == tracked.applied_hashes.end() || before->second != hash) changed.insert(address);
  }
  if (changed.empty() && status.is_caused_by_last_change) {
    changed = tracked.last_applied_addresses;
    for (const std::string& address : changed)
      tracked.applied_hashes.erase(address);
  }
  if (is_success(status.state)) {
    tracked.last_success = status.state;
    tracked.applied_hashes = hashes;
    tracked.affected_addresses.clear();
    if (!changed.empty()) tracked.last_applied_addresses = std::move(changed);
  } else if (!changed.empty()) {  // If nothing differs, the rollback has not succeeded yet.
    tracked.affected_addresses = std::move(changed);
  }
  // Even a reason of our own can quote another program, such as a rollout controller.
  std::string reason = status.details.empty() ? status.reason : fmt::format("{}: {}", status.reason, status.details);
  if (!reason.empty()) reason = redact_secrets(reason);
  tracked.reports.clear();
  for (const FetchedConfig* config : used) {
    ConfigApplyReport& report = tracked.reports.emplace_back(
        ConfigApplyReport{.address = config->address, .revision = config->revision, .state = tracked.last_success});
    if (!tracked.affected_addresses.contains(config->address)) continue;
    report.state = status.state;
    report.reason = reason;
  }
}

void ApplyStatusTracker::remember_secrets(const ConfigSet& configs) {
  for (const auto& [address, config] : configs.by_address)
    if (config.has_secrets()) remembered_configs_.push_back(config);
}

// A command can print the files of all outputs.
std::string ApplyStatusTracker::redact_secrets(std::string_view text) const {
  SecretRedactor redactor;
  const auto add = [&](const std::vector<FetchedConfig>& configs) {
    for (const FetchedConfig& config : configs)
      redactor.add(config);
  };
  add(remembered_configs_);
  for (const auto& [name, output] : outputs_) {
    add(output.secret_configs);
    add(output.earlier_secret_configs);
  }
  return redactor.redact(text);
}

void ApplyStatusTracker::mark_applying(const std::string& destination_id, const std::vector<std::string>& selectors,
                                       const ConfigSet& configs) {
  const auto matches = [](const ConfigApplyReport& report, const FetchedConfig* config) {
    return report.address == config->address && report.revision == config->revision;
  };
  if (std::ranges::equal(outputs_[destination_id].reports, select_configs(configs, selectors), matches)) return;
  set_status(destination_id, selectors, configs, {.state = ApplyState::applying});
}

std::vector<ConfigApplyReport> ApplyStatusTracker::reports() const {
  std::map<std::string_view, const ConfigApplyReport*> worst;
  for (const auto& [name, output] : outputs_) {
    for (const ConfigApplyReport& report : output.reports) {
      const ConfigApplyReport*& known = worst[report.address];
      // On a tie, prefer the longer reason: the other output is often just waiting for this one.
      if (known == nullptr ||
          std::pair(report.state, report.reason.size()) > std::pair(known->state, known->reason.size()))
        known = &report;
    }
  }
  std::vector<ConfigApplyReport> result;
  result.reserve(worst.size());
  for (const auto& [address, report] : worst)
    result.push_back(*report);
  return result;
}

}  // namespace cc::agent
