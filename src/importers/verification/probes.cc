#include "importers/verification/probes.h"

#include <algorithm>
#include <utility>

#include "base/system/ip_address.h"

namespace cc::verification {

std::shared_ptr<const Credential> anonymous_credential() {
  static const auto kNone = std::make_shared<const Credential>();
  return kNone;
}

bool VerificationScope::is_selected(const ConfigAddress& address) const {
  const ImportTarget& target = source_options.target;
  const bool is_in_target = (target.application.empty() || address.application == target.application) &&
                            (target.cluster.empty() || address.cluster == target.cluster);
  return (is_in_target || address.application == target.shared_application) &&
         name_filter(address.application + "/" + address.name, address.name);
}

const TargetConfig& VerificationScope::target_config(const ConfigAddress& address) const {
  static const TargetConfig kNone;
  const auto found = target_configs.find(address);
  return found == target_configs.end() ? kNone : found->second;
}

bool is_access_denied(const http::ClientResponse& response) {
  return response.status == 401 || response.status == 403 || response.status == 302;
}

void add_anonymous_probes(const VerificationScope& scope, ProbePlan& plan,
                          const std::function<bool(const Probe&)>& requires_auth) {
  std::map<std::string, Probe> probes;  // by application
  for (const Probe& entry : plan.probes) {
    if (!requires_auth(entry)) continue;
    if (!scope.target_access_keys.contains(entry.application))
      plan.coverage_gaps[CoverageGap::credentials_untested].insert(entry.application);
    // Anonymous reads of a secret config are denied even in an open application.
    if (!entry.is_secret_in_target) probes.try_emplace(entry.application, entry);
  }
  for (auto& [application, probe] : probes) {
    probe.credential = anonymous_credential();
    probe.expected_content = nullptr;
    probe.checks_access_only = true;
    plan.probes.push_back(std::move(probe));
  }
}

void add_extra_config_findings(const VerificationScope& scope, const std::set<ConfigAddress>& source_addresses,
                               ProbePlan& plan) {
  std::set<std::pair<std::string, std::string>> clusters;
  for (const ConfigAddress& address : source_addresses)
    clusters.emplace(address.application, address.cluster);
  const importers::SourceOptions& options = scope.source_options;
  const bool is_whole_source = options.applications.empty() && options.target.application.empty();
  for (const auto& [address, config] : scope.target_configs) {
    if (source_addresses.contains(address) || !scope.is_selected(address)) continue;
    const bool in_scope = is_whole_source || address.application == options.target.application ||
                          std::ranges::count(options.applications, address.application) > 0;
    if (clusters.contains({address.application, address.cluster}) || (config.is_imported && in_scope)) {
      plan.findings.push_back({.subject = address.to_string(), .kind = Finding::Kind::extra});
    } else if (in_scope) {
      plan.coverage_gaps[CoverageGap::target_only].insert(address.application);
    }
  }
}

void add_gray_release_finding(const VerificationScope& scope, const ConfigAddress& address, ProbePlan& plan) {
  if (scope.is_selected(address) && !scope.target_config(address).audiences.empty())
    plan.findings.push_back({.subject = address.to_string(), .kind = Finding::Kind::target_gray_release});
}

bool can_probe(const Audience& rule) {
  return rule.share() == kSlotCount && rule.members.empty() &&
         std::ranges::all_of(rule.ip_ranges, [](const std::string& entry) { return parse_ip(entry).has_value(); });
}

}  // namespace cc::verification
