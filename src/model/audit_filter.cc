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

namespace {

bool matches_audit_target(const AuditFilter& filter, const AuditRecord& record) {
  const std::string& target = filter.target;
  if (!target.empty() && (record.target == target || record.target.starts_with(filter.target_prefix()))) return true;
  const AuditSubjects& wanted = filter.subjects;
  if (!wanted.applications.empty() || !wanted.users.empty() || !wanted.teams.empty()) {
    const AuditSubjects found = find_audit_subjects(record);
    const auto has_any = [](const std::set<std::string>& names, const std::set<std::string>& among) {
      return std::ranges::any_of(names, [&](const std::string& name) { return among.contains(name); });
    };
    return has_any(found.applications, wanted.applications) || has_any(found.users, wanted.users) ||
           has_any(found.teams, wanted.teams);
  }
  if (target.empty()) return true;
  const std::string changes = record.action.starts_with("change.") ? filter.change_target_prefix() : "";
  return !changes.empty() && record.target.starts_with(changes) && record.after_json.contains('"' + target + '"');
}

}  // namespace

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
  return matches_audit_target(*this, record) && (!accepts || accepts(record));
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
