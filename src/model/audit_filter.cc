#include "model/audit_filter.h"

#include <algorithm>

#include "model/change_request.h"

namespace cc {

std::string AuditFilter::target_begins() const {
  constexpr auto kBeforeName = 3;  // number of slashes before the name in a key
  const bool complete = target.empty() || target.ends_with('/') || std::ranges::count(target, '/') >= kBeforeName;
  return complete ? target : target + "/";
}

AuditFilter::Place AuditFilter::application_place() const {
  const std::string begins = target_begins();
  if (std::ranges::count(begins, '/') != 2) return {};
  const KeyParts parts = parts_of(begins);
  if (parts.environment.empty() || parts.application.empty()) return {};
  return {.environment = std::string(parts.environment), .application = std::string(parts.application)};
}

bool AuditFilter::selects(const AuditRecord& record) const {
  const auto is = [](const std::string& wanted, const std::string& given) { return wanted.empty() || wanted == given; };
  if ((from && record.time < *from) || (to && record.time >= *to)) return false;
  if (!is(actor, record.actor) || !is(action, record.action) || !is(outcome, record.outcome)) return false;
  if ((emergency && !is_of_emergency(record)) || (config_changes && !is_config_change(record)) ||
      (team_changes && !is_team_change(record)))
    return false;
  if (is(target, record.target) || record.target.starts_with(target_begins())) return true;
  const Place place = application_place();
  return !place.application.empty() && parts_of(record.target).environment == place.environment &&
         applications_in_record(record).contains(place.application);
}

bool is_of_emergency(const AuditRecord& record) {
  return record.after.contains(R"("emergency":true)");
}

bool is_config_change(const AuditRecord& record) {
  return record.revision != 0 && (record.action.starts_with("config.") || record.action.starts_with("gray."));
}

bool is_team_change(const AuditRecord& record) {
  return record.action.starts_with("team.");
}

std::set<std::string> applications_in_record(const AuditRecord& record) {
  if (!record.action.starts_with("change_request.")) return {};
  return applications_of_event(record.after);
}

}  // namespace cc
