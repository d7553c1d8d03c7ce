// What the steps of one run of a move share.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "base/result.h"
#include "cli/releases/transfer/import_mark_store.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/session.h"
#include "importers/migration/plan.h"
#include "importers/migration/source_environment.h"
#include "model/migration.h"

namespace cc::cli {

// Read from the old server at a time, and the most in one revision.
inline constexpr std::size_t kMaxBatchConfigs = 200;

struct MigrationReport {
  struct Counts {
    std::size_t published = 0, unchanged = 0, deleted = 0, earlier_releases = 0, drafts = 0, gray_releases = 0;
  };
  using NamesByReason = std::map<std::string, std::set<std::string>>;

  std::map<std::string, Counts> counts_by_environment;
  std::size_t other_change_count = 0;
  NamesByReason problems;  // they fail the move
  NamesByReason notes;

  void add_locally_modified(const std::string& name);
  std::string to_text() const;
  boost::json::object to_json() const;
};

// One environment, in the old server and here before this run.
struct EnvironmentMigration {
  std::string name, description;
  importers::SourceEnvironment source{};                        // only the configs that the plan selects
  std::set<std::string> source_addresses{};                     // the addresses of all its configs
  std::map<std::string, std::string> target_md5_by_address{};   // of the configs here, by address
  std::map<std::string, MigratedConfig> migrated_by_address{};  // by address

  ConfigAddress target_address(const importers::SourceConfig& config) const {
    return {name, config.application, config.cluster, config.name};
  }
};

using EnvironmentMigrations = std::map<std::string, EnvironmentMigration>;  // by name

struct MigrationContext {
  Session& session;
  const ImportOptions& options;
  const importers::MigrationPlan& plan;
  ImportMarkStore marks{session, plan.product_name()};
  MigrationReport report{};
  std::map<std::string, Application> applications{};  // those of the plan that exist here

  // Brings one fact, such as the team of an application, from `current` to `desired`, unless it was changed here since
  // a move has set it. "" means that it does not exist. Returns whether it is as wanted now.
  Result<bool> reconcile(const std::string& name, const std::string& desired, const std::string& current,
                         const std::function<Result<>()>& apply);
  // The same for a fact that is true or false.
  Result<bool> ensure_exists(const std::string& name, bool exists, const std::function<Result<>()>& create) {
    return reconcile(name, "yes", exists ? "yes" : "", create);
  }
  // Whether clients need no credential. Requires: the old server and the plan have the application.
  bool allows_anonymous_read(const EnvironmentMigration& environment, const std::string& application) const;
  // Reports a refusal as a problem and returns false, so that the other steps go on. Fails if they cannot work either.
  Result<bool> check_step_result(const std::string& name, const Result<>& result);

  // A change for reconcile().
  template <class Request, class Response>
  std::function<Result<>()> make_request_action(const contract::Operation<Request, Response>& operation,
                                                const std::type_identity_t<Request>& request) {
    return make_request_action(api_client::make_request(operation, request));
  }
  std::function<Result<>()> make_request_action(http::ClientRequest request);
};

// The names of all environments, applications, teams or users.
template <class Item>
Result<std::set<std::string>> list_names(Session& session,
                                         const contract::Operation<PageRequest, Page<Item>>& operation) {
  TRY(const auto items, session.list_all(operation));
  std::set<std::string> names;
  for (const Item& item : items)
    names.insert(item.name);
  return names;
}

// Whether the plan leaves the config behind.
bool is_excluded(const importers::MigrationPlan& plan, const importers::SourceConfig& config);

}  // namespace cc::cli
