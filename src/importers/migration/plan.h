// The plan for migrating an entire Apollo or Nacos installation, and its file format (see docs/users/migration.md). A
// plan records only decisions. Contents and secrets are read from the source server on every run.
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

// Explanations for the user. They are written as YAML comments and are not parsed back.
using PlanComments = std::vector<MessageArg>;

// The name given to an Apollo environment that was not read through the portal.
inline constexpr std::string_view kUnnamedEnvironment = "default";

struct PlannedEnvironment {
  std::string target{};  // The environment to migrate to. If empty, this one is skipped.
  std::string description{};
  std::string nacos_namespace{};
  std::string config_service_url{}, admin_service_url{};  // Apollo only. An empty admin URL is discovered.
  PlanComments comments{};
};

struct PlannedMapping {
  std::string application{};
  PlanComments comments{};
};

struct PlannedApplication {
  std::string team{}, description{};
  bool anonymous_read = false;  // Applies only where the source also allows anonymous reads.
  PlanComments comments{};
};

struct PlannedUser {
  std::string display_name{};
  bool use_existing = false;  // Use the existing user with this name instead of creating one.
  PlanComments comments{};
};

struct PlannedTeam {
  std::string description{};
  bool use_existing = false;  // Use the existing team with this name instead of creating one.
  std::set<std::string> admins{}, members{};
  std::set<Grant> roles{};  // Each is scoped to a key of MigrationPlan::environments.
  std::set<std::string> shared_configs{};
  PlanComments comments{};
};

struct MigrationPlan {
  SourceKind kind = SourceKind::apollo;
  std::string server_url{}, user{};  // Nacos only.
  std::string shared_application = "application";
  std::map<std::string, PlannedEnvironment> environments{};  // Keyed by name in the source.
  std::map<std::string, PlannedMapping> mappings{};          // Nacos only; keyed by GROUP or GROUP/PATTERN.
  std::map<std::string, PlannedApplication> applications{};
  std::map<std::string, PlannedTeam> teams{};
  std::map<std::string, PlannedUser> users{};
  std::vector<std::string> exclude{};  // Patterns of source names to skip.
  PlanComments not_migrated{};

  std::string product_name() const { return kind == SourceKind::apollo ? "apollo" : "nacos"; }
};

// Returns the plan's mappings for migrated Nacos namespaces and for groups.
std::vector<NameMappingEntry> planned_mappings(const MigrationPlan& plan);
// Returns `existing` plus the plan's mappings, which replace any of the same kind and name.
NameMappings merge_planned_mappings(const MigrationPlan& plan, const NameMappings& existing);

// Formats the plan as YAML. `localize` renders each comment in the user's language.
std::string serialize_plan(const MigrationPlan& plan, const std::function<std::string(const MessageArg&)>& localize);
// Fails with invalid_argument, listing every error with `file_name` and its line number.
Result<MigrationPlan> parse_plan(std::string_view text, std::string_view file_name);

// Returns the first available name among `base`, `base`-2, `base`-3 and so on.
std::string make_unique_name(const std::string& base, const std::function<bool(const std::string&)>& is_available);

}  // namespace cc::importers
