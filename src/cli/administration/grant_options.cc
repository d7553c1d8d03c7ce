#include "cli/administration/grant_options.h"

#include <CLI/CLI.hpp>

#include "cli/option_validators.h"

namespace cc::cli {

void add_grant_options(CLI::App& command, std::string& role, AccessScope& scope,
                       std::vector<std::string>* environments) {
  command
      .add_option("role", role,
                  "admin, developer, publisher, operator, auditor or viewer; add-on roles: emergency, secrets or keys")
      ->required()
      ->check(
          one_of({"admin", "developer", "publisher", "operator", "auditor", "viewer", "emergency", "secrets", "keys"}))
      ->type_name("ROLE");
  if (environments == nullptr) {
    command.add_option("--environment", scope.environment, "Only in this environment")->type_name("ENV");
  } else {
    command.add_option("--environment", *environments, "Only in this environment; may be repeated")
        ->type_name("ENV")
        ->allow_extra_args(false);
  }
  command.add_option("--application", scope.application, "Only in this application")->type_name("APP");
  command.add_option("--team", scope.team, "Only in this team's applications")->type_name("TEAM");
}

}  // namespace cc::cli
