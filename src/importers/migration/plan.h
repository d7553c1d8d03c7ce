// The plan of the move of a whole Apollo or Nacos, and its file: docs/users/moving-in.md. It has decisions, but no
// contents and no secrets. Those are read from the old server at each run.
#pragma once

#include <compare>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "importers/source.h"
#include "model/name_mappings.h"
#include "model/roles.h"

namespace cc::importers {

// For people. They are comments in the file, and are not read again.
using PlanComments = std::vector<ErrorValue>;

// The name of an environment of Apollo that was not read through the portal.
inline constexpr std::string_view kUnnamedEnvironment = "default";

struct PlannedEnvironment {
  std::string target{};  // empty: it stays behind
  std::string description{};
  std::string nacos_namespace{};
  std::string config_service_url{}, admin_service_url{};  // of Apollo; without the second, the first names it
  PlanComments comments{};
};

struct PlannedMapping {
  std::string application{};
  PlanComments comments{};
};

struct PlannedApplication {
  std::string team{}, description{};
  bool anonymous_read = false;  // only where the old server needs no credential either
  PlanComments comments{};
};

struct PlannedUser {
  std::string display_name{};
  bool use_existing = false;  // the user here with this name is meant, and none is created
  PlanComments comments{};
};

struct PlannedTeam {
  std::string description{};
  bool use_existing = false;  // the team here with this name is meant
  std::set<std::string> admins{}, members{};
  std::set<Grant> roles{};  // each has an environment, by its name in the plan
  std::set<std::string> shared_configs{};
  PlanComments comments{};
};

struct MigrationPlan {
  SourceKind kind = SourceKind::apollo;
  std::string server_url{}, user{};  // Nacos
  std::string shared_application = "application";
  std::map<std::string, PlannedEnvironment> environments{};  // by their names in the old server
  std::map<std::string, PlannedMapping> mappings{};          // Nacos: by GROUP or GROUP/PATTERN
  std::map<std::string, PlannedApplication> applications{};
  std::map<std::string, PlannedTeam> teams{};
  std::map<std::string, PlannedUser> users{};
  std::vector<std::string> exclude{};  // patterns of names in the old server
  PlanComments not_migrated{};

  std::string product_name() const { return kind == SourceKind::apollo ? "apollo" : "nacos"; }
};

// Those of the namespaces that move, and those of the groups.
std::vector<Mapping> planned_mappings(const MigrationPlan& plan);
// `existing`, with those of the plan in place of those with the same names.
NameMappings merge_planned_mappings(const MigrationPlan& plan, const NameMappings& existing);

// `localize` turns a remark into the language of the reader.
std::string serialize_plan(const MigrationPlan& plan, const std::function<std::string(const ErrorValue&)>& localize);
// invalid_argument names all mistakes, with `file` and their lines.
Result<MigrationPlan> parse_plan(std::string_view text, std::string_view file);

// `base`, or the first of wanted-2, wanted-3 … that is free.
std::string make_unique_name(const std::string& base, const std::function<bool(const std::string&)>& is_available);

}  // namespace cc::importers
