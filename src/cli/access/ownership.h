// Which team's file may have a record. It may have what that team's administrators could set themselves. An export
// places records by the same rule, so its files can always be applied.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "cli/access/record.h"

namespace cc::access_files {

class Ownership {
 public:
  // `records` are all that an installation has, or will have.
  explicit Ownership(const Records& records);

  // Returns the team to which the record's own members confine it, or "" if they do not.
  std::string team_of(const Record& record) const;
  // Returns true if other records make it reach beyond that team. A member gets all roles of the team, and a mapping
  // takes names from those that it overlaps.
  bool has_side_effects(const Record& record) const;

 private:
  std::string application_team(const std::string& application) const;
  std::string scope_team(const Record& record) const;
  void find_contested_mappings(const Records& records);

  std::map<std::string, std::string, std::less<>> team_by_application_;
  std::set<std::string, std::less<>> teams_with_other_roles_, contested_mappings_;
};

}  // namespace cc::access_files
