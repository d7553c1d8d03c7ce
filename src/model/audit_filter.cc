#include "model/audit_filter.h"

#include <algorithm>
#include <array>

#include "model/audit_action.h"

namespace cc {

constexpr auto kSlashesBeforeName = 3;

std::string AuditFilter::target_prefix() const {
  const bool complete =
      target.empty() || target.ends_with('/') || std::ranges::count(target, '/') >= kSlashesBeforeName;
  return complete ? target : target + "/";
}

std::string AuditFilter::change_target_prefix() const {
  if (!includes_changes || std::ranges::count(target, '/') < kSlashesBeforeName || target.ends_with('/')) return "";
  return target.substr(0, target.find('/', target.find('/') + 1)) + "/#";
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
  const std::string changes = record.action.starts_with("change.") ? change_target_prefix() : "";
  return !changes.empty() && record.target.starts_with(changes) && record.after_json.contains('"' + target + '"');
}

bool is_emergency_change(const AuditRecord& record) {
  return record.after_json.contains(R"("emergency":true)");
}

bool is_config_change(const AuditRecord& record) {
  using enum AuditAction;
  const auto is_action = [&](AuditAction action) { return record.action == action; };
  return record.revision != 0 &&
         (record.action.starts_with("config.") ||
          std::ranges::any_of(std::array{change_start, change_step, change_pause, change_resume, change_stop},
                              is_action));
}

bool is_team_change(const AuditRecord& record) {
  return record.action.starts_with("team.");
}

}  // namespace cc
