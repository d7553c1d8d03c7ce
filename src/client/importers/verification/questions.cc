#include "client/importers/verification/questions.h"

#include <algorithm>
#include <utility>

#include "base/system/ip_address.h"

namespace cc::verification {

std::shared_ptr<const Credential> no_credential() {
  static const auto kNone = std::make_shared<const Credential>();
  return kNone;
}

bool Scope::selects_here(const ConfigKey& key) const {
  const ImportTarget& target = options.target;
  const bool is_in_target = (target.application.empty() || key.application == target.application) &&
                            (target.cluster.empty() || key.cluster == target.cluster);
  return (is_in_target || key.application == target.shared_application) &&
         selects(key.application + "/" + key.name, key.name);
}

const ConfigHere& Scope::config_here(const ConfigKey& key) const {
  static const ConfigHere kNone;
  const auto found = here.find(key);
  return found == here.end() ? kNone : found->second;
}

bool is_refusal(const http::ClientResponse& response) {
  return response.status == 401 || response.status == 403 || response.status == 302;
}

void add_anonymous_probes(const Scope& scope, Survey& survey, const std::function<bool(const Question&)>& is_closed) {
  std::map<std::string, Question> probes;  // by application
  for (const Question& each : survey.questions) {
    if (!is_closed(each)) continue;
    if (!scope.new_keys.contains(each.application)) survey.limits[Limit::credentials].insert(each.application);
    // A secret config is also refused in an open application.
    if (!each.secret_here) probes.try_emplace(each.application, each);
  }
  for (auto& [application, probe] : probes) {
    probe.credential = no_credential();
    probe.known = nullptr;
    probe.only_access = true;
    survey.questions.push_back(std::move(probe));
  }
}

void report_extra_configs(const Scope& scope, const std::set<ConfigKey>& listed, Survey& survey) {
  std::set<std::pair<std::string, std::string>> clusters;
  for (const ConfigKey& key : listed)
    clusters.emplace(key.application, key.cluster);
  const importers::Options& options = scope.options;
  const bool is_whole_source = options.applications.empty() && options.target.application.empty();
  for (const auto& [key, config] : scope.here) {
    if (listed.contains(key) || !scope.selects_here(key)) continue;
    const bool is_wanted = is_whole_source || key.application == options.target.application ||
                           std::ranges::count(options.applications, key.application) > 0;
    if (clusters.contains({key.application, key.cluster}) || (config.imported && is_wanted)) {
      survey.findings.push_back({.request = key.to_string(), .kind = Finding::Kind::extra});
    } else if (is_wanted) {
      survey.limits[Limit::made_here].insert(key.application);
    }
  }
}

void report_gray_releases(const Scope& scope, const ConfigKey& key, Survey& survey) {
  if (scope.selects_here(key) && !scope.config_here(key).gray_rules.empty())
    survey.findings.push_back({.request = key.to_string(), .kind = Finding::Kind::new_gray_release});
}

bool can_be_asked(const GrayRule& rule) {
  return rule.share() == kSlots && rule.members.empty() &&
         std::ranges::all_of(rule.addresses, [](const std::string& each) { return parse_ip(each).has_value(); });
}

}  // namespace cc::verification
