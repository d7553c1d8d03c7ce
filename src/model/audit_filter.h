// A filter over audit records. A record must satisfy every condition that is set.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/clock.h"
#include "model/audit_subjects.h"
#include "model/types.h"

namespace cc {

struct AuditFilter {
  std::string actor, action, target, outcome;     // Empty matches anything. A target also matches everything under it.
  std::optional<Timestamp> start_time, end_time;  // Matches start_time <= time < end_time.
  bool emergencies_only = false;
  bool config_changes_only = false;  // Includes the start, the steps and the end of changes in progress.
  bool team_changes_only = false;    // Matches the "team.*" actions.
  bool includes_changes = false;     // If `target` is a config, also matches the records of the changes that edit it.
  // Only what concerns this team or its applications. The service turns it into the next two members.
  std::string team{};
  // Widens `target` to the records that concern any of these. If there are some but no target, only those match.
  AuditSubjects subjects{};
  std::function<bool(const AuditRecord&)> accepts{};  // A further condition, or null. Any thread may call it.

  // Returns the prefix shared by all targets under `target`. "dev/shop" becomes "dev/shop/", which excludes dev/shop2.
  // A partial config name such as "dev/shop/default/app" is used as it is.
  std::string target_prefix() const;
  // Returns the prefix of the targets that `includes_changes` adds, "dev/shop/#", or "" if there are none.
  std::string change_target_prefix() const;

  bool matches(const AuditRecord& record) const;
};

// These are the predicates behind AuditFilter's *_only flags.
bool is_emergency_change(const AuditRecord& record);
bool is_config_change(const AuditRecord& record);
bool is_team_change(const AuditRecord& record);

}  // namespace cc
