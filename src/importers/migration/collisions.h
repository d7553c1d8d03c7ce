// Keeps a migration away from what is not its own. Two old servers use the same names for different things: a user
// `nacos`, a namespace `public`, a team for the same application. Taking one over would replace its configs, or give
// its rights to somebody else.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "importers/migration/marks.h"
#include "importers/migration/plan.h"
#include "importers/target.h"
#include "model/migration.h"
#include "model/name_mappings.h"
#include "model/team.h"

namespace cc::importers {

// What the target has before a migration changes anything.
struct Inventory {
  static Result<Inventory> load(const Target& target);

  Marks marks;
  std::map<std::string, Environment> environments{};
  std::map<std::string, Application> applications{};
  std::map<std::string, Team> teams{};
  std::set<std::string> users{};
  NameMappings mappings{};
  std::vector<MigratedConfig> migrated_configs{};  // of all migrations
};

// Returns true if the plan must not use the name for this user or team. A team of the plan's own migration is taken
// too, if the plan has other members than those who got its roles in an environment that the plan leaves out.
bool is_taken(const Inventory& inventory, const MigrationPlan& plan, const std::string& name, const PlannedUser& user);
bool is_taken(const Inventory& inventory, const MigrationPlan& plan, const std::string& name, const PlannedTeam& team);
// Returns the other migration that has created the application or one of its configs, or "".
std::string find_application_owner(const Inventory& inventory, const std::string& name);

// The names of marks that other migrations and later plans look for.
std::string claim_mark(const std::string& kind, const std::string& name);
std::string team_member_mark(const std::string& team, const std::string& user);
std::string team_role_mark(const std::string& team, const Grant& grant);
std::string mapping_mark(const NameMappingEntry& mapping);

// Returns the name of the earlier migration from the same server, or else a new one.
std::string choose_migration_name(const Inventory& inventory, const MigrationPlan& plan);
// Gives a free name to each entry whose name is taken, with a comment that says so.
// requires: the marks have the plan's migration selected
void resolve_collisions(const Inventory& inventory, MigrationPlan& plan);
// Returns the groups that are applications with configs of another Nacos, and so must not be split.
std::set<std::string> list_groups_of_other_migrations(const Inventory& inventory);
// Fails with conflict if the plan would change what the clients of another migration read, or has the name of a
// migration from another address, unless `is_same_server`.
Result<> check_collisions(const Inventory& inventory, const MigrationPlan& plan, bool is_same_server);
// Configs that needed a credential must not arrive in an environment that anyone can read. These fail for such an
// environment. The first is for a plan, and accepts one that its migration has created. The second is for a single
// import, whose user may lack the right to see the environment's settings: it succeeds if it cannot read them.
Result<> check_not_open(const Inventory& inventory, const std::string& environment);
Result<> check_not_open(const Target& target, const std::string& environment);
// Records where the plan's environments come from and go to, so that later plans can tell which server is the same.
Result<> claim_sources(Marks& marks, const MigrationPlan& plan);

// Returns true if a user of the team that owns something would gain a right in the plan's environments. It may have
// only the administrators that `planned_team` has, which can be empty.
bool would_gain_rights(const Inventory& inventory, const std::string& owning_team, const MigrationPlan& plan,
                       const std::string& planned_team);

}  // namespace cc::importers
