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
#include "client/importers/source.h"
#include "model/name_mappings.h"
#include "model/roles.h"

namespace cc::importers {

// For people. They are comments in the file, and are not read again.
using Remarks = std::vector<ErrorValue>;

// The name of an environment of Apollo that was not read through the portal.
inline constexpr std::string_view kUnnamedEnvironment = "default";

struct PlannedEnvironment {
  std::string to{};  // empty: it stays behind
  std::string description{};
  std::string nacos_namespace{};
  std::string config_service{}, admin_service{};  // of Apollo; without the second, the first names it
  Remarks remarks{};
};

struct PlannedMapping {
  std::string application{};
  Remarks remarks{};
};

struct PlannedApplication {
  std::string team{}, description{};
  bool anonymous_read = false;  // only where the old server needs no credential either
  Remarks remarks{};
};

struct PlannedUser {
  std::string display_name{};
  bool existing = false;  // the user here with this name is meant, and none is created
  Remarks remarks{};
};

struct PlannedTeam {
  std::string description{};
  bool existing = false;  // the team here with this name is meant
  std::set<std::string> admins{}, members{};
  std::set<Grant> roles{};  // each has an environment, by its name in the plan
  std::set<std::string> shared_configs{};
  Remarks remarks{};
};

struct MovePlan {
  Kind kind = Kind::apollo;
  std::string server{}, user{};  // Nacos
  std::string shared_application = "application";
  std::map<std::string, PlannedEnvironment> environments{};  // by their names in the old server
  std::map<std::string, PlannedMapping> mappings{};          // Nacos: by GROUP or GROUP/PATTERN
  std::map<std::string, PlannedApplication> applications{};
  std::map<std::string, PlannedTeam> teams{};
  std::map<std::string, PlannedUser> users{};
  std::vector<std::string> exclude{};  // patterns of names in the old server
  Remarks left_behind{};

  std::string product() const { return kind == Kind::apollo ? "apollo" : "nacos"; }
};

// Those of the namespaces that move, and those of the groups.
std::vector<Mapping> mappings_of(const MovePlan& plan);
// `here`, with those of the plan in place of those with the same names.
NameMappings mappings_after(const MovePlan& plan, const NameMappings& here);

// `say` turns a remark into the language of the reader.
std::string write_plan(const MovePlan& plan, const std::function<std::string(const ErrorValue&)>& say);
// invalid_argument names all mistakes, with `file` and their lines.
Result<MovePlan> read_plan(std::string_view text, std::string_view file);

// `wanted`, or the first of wanted-2, wanted-3 … that is free.
std::string free_name(const std::string& wanted, const std::function<bool(const std::string&)>& is_free);

}  // namespace cc::importers
