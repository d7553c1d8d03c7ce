#include "client/agent/outcomes.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace cc::agent {
namespace {

// Without the revision: after a rollback, a config is the same as before.
std::size_t hash_of_config(const Config& config) {
  return std::hash<std::string>()(fmt::format("{} {} {}", to_string(config.format), config.secret, config.content));
}

std::string reason_for_readers(const Config& config, const Outcome& outcome, const std::vector<const Config*>& quoted) {
  if (outcome.details.empty()) return outcome.reason;
  const bool may_read_all = std::ranges::all_of(quoted, [&](const Config* other) {
    // Permissions are given for an environment and an application.
    const KeyParts own = parts_of(config.key), its = parts_of(other->key);
    return (config.secret || !other->secret) && its.environment == own.environment &&
           its.application == own.application;
  });
  if (!may_read_all) return fmt::format("{}; the log of the instance has the details", outcome.reason);
  return fmt::format("{}: {}", outcome.reason, outcome.details);
}

}  // namespace

void Outcomes::set(const std::string& output, const std::vector<std::string>& names, const Configs& configs,
                   const Outcome& outcome) {
  Output& known = outputs_[output];
  const std::vector<const Config*> used = select(configs, names);
  std::map<std::string, std::size_t> hashes;
  for (const Config* config : used)
    hashes.emplace(config->key, hash_of_config(*config));
  if (!outcome.keeps_old_content) known.applied.clear();
  std::set<std::string> changed;
  for (const auto& [key, hash] : hashes) {
    const auto before = known.applied.find(key);
    if (before == known.applied.end() || before->second != hash) changed.insert(key);
  }
  if (changed.empty() && outcome.is_late) {
    changed = known.applied_last;
    for (const std::string& key : changed)
      known.applied.erase(key);
  }
  if (outcome.state == Progress::applied) {
    known.applied = hashes;
    known.blamed.clear();
    if (!changed.empty()) known.applied_last = std::move(changed);
  } else if (!changed.empty()) {  // without a difference, the return to the old content has not succeeded yet
    known.blamed = std::move(changed);
  }
  std::vector<const Config*> quoted = select(configs, outcome.quoted);
  quoted.insert(quoted.end(), used.begin(), used.end());
  known.reports.clear();
  for (const Config* config : used) {
    ConfigReport& report = known.reports.emplace_back(ConfigReport{.key = config->key, .revision = config->revision});
    if (!known.blamed.contains(config->key)) continue;
    report.state = outcome.state;
    report.reason = reason_for_readers(*config, outcome, quoted);
  }
}

void Outcomes::note_change(const std::string& output, const std::vector<std::string>& names, const Configs& configs) {
  const auto is_on = [](const ConfigReport& report, const Config* config) {
    return report.key == config->key && report.revision == config->revision;
  };
  if (std::ranges::equal(outputs_[output].reports, select(configs, names), is_on)) return;
  set(output, names, configs, {.state = Progress::applying});
}

std::vector<ConfigReport> Outcomes::reports() const {
  std::map<std::string_view, const ConfigReport*> worst;
  for (const auto& [name, output] : outputs_) {
    for (const ConfigReport& report : output.reports) {
      const ConfigReport*& known = worst[report.key];
      // Of equal states, the longer reason says more: another output often only waits for that one.
      if (known == nullptr ||
          std::pair(report.state, report.reason.size()) > std::pair(known->state, known->reason.size()))
        known = &report;
    }
  }
  std::vector<ConfigReport> all;
  all.reserve(worst.size());
  for (const auto& [key, report] : worst)
    all.push_back(*report);
  return all;
}

}  // namespace cc::agent
