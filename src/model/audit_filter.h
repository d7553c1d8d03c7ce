// Selects records of the audit log.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "base/clock.h"
#include "model/types.h"

namespace cc {

struct AuditFilter {
  std::string actor, action, target, outcome;     // "" is any; a target includes everything below it
  std::optional<Timestamp> start_time, end_time;  // from <= time < to
  bool emergencies_only = false;                  // only emergencies
  bool config_changes_only = false;               // only changes of configs and gray releases
  bool team_changes_only = false;                 // only the actions team.*

  // The prefix of all targets below this one. "dev/shop" selects its configs, but not those of dev/shop2. A part of a
  // config's name also works: "dev/shop/default/app".
  std::string target_prefix() const;
  // If the target is one application of an environment: these two. It then includes the records of the change requests
  // with configs there, whose own targets are "prod/12". Both are empty for other targets.
  struct ApplicationScope {
    std::string environment{}, application{};
  };
  ApplicationScope application_scope() const;

  bool matches(const AuditRecord& record) const;
};

// What the flags of a filter select.
bool is_emergency_change(const AuditRecord& record);
bool is_config_change(const AuditRecord& record);
bool is_team_change(const AuditRecord& record);
// Those of a change request, for the record of one of its events; otherwise none.
std::set<std::string> affected_applications(const AuditRecord& record);

}  // namespace cc
