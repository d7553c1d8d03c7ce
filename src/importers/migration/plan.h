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
  std::string target{};         // The environment to migrate to. If empty, this one is skipped.
  bool use_existing = false;    // Share it with another migration.
  bool anonymous_read = false;  // Applies only while the source needs no credential for any application.
  std::string description{};
  std::string nacos_namespace{};
  std::string new_nacos_namespace{};                      // What its clients must send here instead, if anything.
  std::string config_service_url{}, admin_service_url{};  // Apollo only. An empty admin URL is discovered.
  PlanComments comments{};

  const std::string& client_namespace() const {
    return new_nacos_namespace.empty() ? nacos_namespace : new_nacos_namespace;
  }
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
  std::string new_name{};     // Its name here, if that differs.
  std::string source_name{};  // Set by apply_new_names().
  std::string permissions{};  // Nacos only: NacosAccounts::digest_permissions() when the plan was written.
  std::string display_name{};
  bool use_existing = false;  // Use the existing user with this name instead of creating one.
  PlanComments comments{};
};

struct PlannedTeam {
  std::string new_name{};    // Its name here, if that differs.
  bool is_optional = false;  // It is written as a comment, because it would give its members more than they had.
  std::string description{};
  bool use_existing = false;  // Use the existing team with this name instead of creating one.
  std::set<std::string> admins{}, members{};
  std::set<Grant> roles{};  // Each is scoped to a key of MigrationPlan::environments.
  std::set<std::string> shared_configs{};
  PlanComments comments{};
};

struct MigrationPlan {
  SourceKind kind = SourceKind::apollo;
  std::string name{};                // Of the migration. Everything that it creates records this.
  std::string server_url{}, user{};  // For Apollo, those of the portal, if any.
  std::string shared_application = "application";
  std::map<std::string, PlannedEnvironment> environments{};  // Keyed by name in the source.
  std::map<std::string, PlannedMapping> mappings{};          // Nacos only; keyed by GROUP or GROUP/PATTERN.
  std::map<std::string, PlannedApplication> applications{};
  std::map<std::string, PlannedTeam> teams{};
  std::map<std::string, PlannedUser> users{};
  std::vector<std::string> exclude{};  // Patterns of source names to skip.
  PlanComments collisions{};           // With what is already here, and how the plan avoids them.
  PlanComments not_migrated{};
};

// Returns a name for the migration from a server, such as "nacos-config.example-8848". Without a URL it is the product.
std::string default_migration_name(SourceKind kind, std::string_view url);
Result<> validate_migration_name(std::string_view name);
// Returns the plan with its users and teams under the names that they have here.
MigrationPlan apply_new_names(MigrationPlan plan);
// Returns true if the config matches one of the plan's exclude patterns.
bool is_excluded(const MigrationPlan& plan, const SourceConfig& config);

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
