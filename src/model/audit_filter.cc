#include "model/audit_filter.h"

#include <algorithm>

#include "model/change_request.h"

namespace cc {

std::string AuditFilter::target_prefix() const {
  constexpr auto kSlashesBeforeName = 3;
  const bool complete =
      target.empty() || target.ends_with('/') || std::ranges::count(target, '/') >= kSlashesBeforeName;
  return complete ? target : target + "/";
}

AuditFilter::ApplicationScope AuditFilter::application_scope() const {
  const std::string prefix = target_prefix();
  if (std::ranges::count(prefix, '/') != 2) return {};
  const ConfigAddressParts parts = split_config_address(prefix);
  if (parts.environment.empty() || parts.application.empty()) return {};
  return {.environment = std::string(parts.environment), .application = std::string(parts.application)};
}

bool AuditFilter::matches(const AuditRecord& record) const {
  const auto field_matches = [](const std::string& expected, const std::string& actual) {
    return expected.empty() || expected == actual;
  };
  if ((start_time && record.time < *start_time) || (end_time && record.time >= *end_time)) return false;
  if (!field_matches(actor, record.actor) || !field_matches(action, record.action) ||
      !field_matches(outcome, record.outcome))
    return false;
  if ((emergencies_only && !is_emergency_change(record)) || (config_changes_only && !is_config_change(record)) ||
      (team_changes_only && !is_team_change(record)))
    return false;
  if (field_matches(target, record.target) || record.target.starts_with(target_prefix())) return true;
  const ApplicationScope scope = application_scope();
  return !scope.application.empty() && split_config_address(record.target).environment == scope.environment &&
         affected_applications(record).contains(scope.application);
}

bool is_emergency_change(const AuditRecord& record) {
  return record.after_json.contains(R"("emergency":true)");
}

bool is_config_change(const AuditRecord& record) {
  return record.revision != 0 && (record.action.starts_with("config.") || record.action.starts_with("gray."));
}

bool is_team_change(const AuditRecord& record) {
  return record.action.starts_with("team.");
}

std::set<std::string> affected_applications(const AuditRecord& record) {
  if (!record.action.starts_with("change_request.")) return {};
  return parse_event_applications(record.after_json);
}

}  // namespace cc
