// State shared by the steps of one migration run. The source is the old server; "local" refers to config-center.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "base/result.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/releases/transfer/import_state_store.h"
#include "cli/session.h"
#include "importers/migration/plan.h"
#include "importers/migration/source_environment.h"
#include "model/migration.h"

namespace cc::cli {

// Maximum number of configs that are read from the source at once, or committed in one revision.
inline constexpr std::size_t kMaxConfigsPerBatch = 200;

struct MigrationReport {
  struct Counts {
    std::size_t published = 0, unchanged = 0, deleted = 0, historical_releases = 0, drafts = 0, gray_releases = 0;
  };
  using NamesByReason = std::map<std::string, std::set<std::string>>;

  std::map<std::string, Counts> counts_by_environment;
  std::size_t non_config_change_count = 0;
  NamesByReason problems;  // any problem fails the migration
  NamesByReason notes;

  void record_local_modification(const std::string& name);
  std::string to_text() const;
  boost::json::object to_json() const;
};

// The source and local state of one environment before this run.
struct EnvironmentMigration {
  std::string name, description;
  importers::SourceEnvironment source{};                       // only the configs that the plan selects
  std::set<std::string> source_addresses{};                    // all source configs, whether selected or not
  std::map<std::string, std::string> target_md5_by_address{};  // the local configs
  std::map<std::string, MigratedConfig> migrated_by_address{};

  ConfigAddress target_address(const importers::SourceConfig& config) const {
    return {name, config.application, config.cluster, config.name};
  }
};

using EnvironmentMigrations = std::map<std::string, EnvironmentMigration>;  // by name

// `session`, `options` and `plan` must outlive the context. Not thread-safe.
struct MigrationContext {
  Session& session;
  const ImportOptions& options;
  const importers::MigrationPlan& plan;
  ImportStateStore import_state{session, plan.product_name()};
  MigrationReport report{};
  std::map<std::string, Application> applications{};  // the planned applications that exist locally

  // Calls `apply` to change one property, such as an application's team, from `current` to `desired`. "" means absent.
  // The import mark `state_key` has a digest of the value that was last migrated. If `current` differs from that, it
  // was modified locally and is left alone, except with --force. Returns true if the property now has the desired
  // value.
  Result<bool> reconcile_property(const std::string& state_key, const std::string& desired, const std::string& current,
                                  const std::function<Result<>()>& apply);
  // Like reconcile_property(), but for something that either exists or does not.
  Result<bool> ensure_exists(const std::string& state_key, bool already_exists,
                             const std::function<Result<>()>& create) {
    return reconcile_property(state_key, "yes", already_exists ? "yes" : "", create);
  }
  // Returns true if clients need no credential.
  // requires: both the source and the plan have the application
  bool allows_anonymous_read(const EnvironmentMigration& environment, const std::string& application) const;
  // Returns true if `result` is a success. Otherwise records a problem and returns false, so that other steps can
  // continue. Propagates unavailable, timeout and unauthenticated, which would fail those steps too.
  Result<bool> record_step_result(const std::string& step_name, const Result<>& result);

  // Returns an `apply` callback for reconcile_property() that sends the request. It must not outlive the context.
  template <class Request, class Response>
  std::function<Result<>()> make_send_callback(const contract::Operation<Request, Response>& operation,
                                               const std::type_identity_t<Request>& request) {
    return make_send_callback(api_client::make_request(operation, request));
  }
  std::function<Result<>()> make_send_callback(http::ClientRequest request);
};

// Fetches the names of all environments, applications, teams or users.
template <class Item>
Result<std::set<std::string>> list_names(Session& session,
                                         const contract::Operation<PageRequest, Page<Item>>& operation) {
  TRY(const auto items, session.list_all(operation));
  std::set<std::string> names;
  for (const Item& item : items)
    names.insert(item.name);
  return names;
}

// Returns true if the config matches one of the plan's exclude patterns.
bool is_excluded(const importers::MigrationPlan& plan, const importers::SourceConfig& config);

}  // namespace cc::cli
