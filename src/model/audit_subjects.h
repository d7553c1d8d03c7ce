// The applications, users and teams that an audit record concerns. They are derived from the stored record, so that a
// search also finds records of earlier releases, and those in the archive.
#pragma once

#include <set>
#include <string>

#include "model/types.h"

namespace cc {

struct AuditSubjects {
  std::set<std::string> applications{}, users{}, teams{};

  // Returns the names of all three kinds.
  std::set<std::string> names() const;
};

// Returns what the record's target is or lies in, and what its values name. The actor is no subject: a search for what
// was done to a user must not find what the user did to others.
AuditSubjects find_audit_subjects(const AuditRecord& record);

// Returns the environment to which the record is confined, or "" if it concerns several or none.
std::string find_audit_environment(const AuditRecord& record);

// Returns true if the target begins with an environment and an application, as that of a config or a change does.
bool targets_part_of_application(const AuditRecord& record);

}  // namespace cc
