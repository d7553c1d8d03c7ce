// State shared by the steps of one migration run. The source is the old server; "local" refers to config-center.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/result.h"
#include "importers/migration/collisions.h"
#include "importers/migration/migration.h"
#include "importers/migration/source_environment.h"

namespace cc::importers {

// Maximum number of configs that are read from the source at once, or committed in one revision.
inline constexpr std::size_t kMaxConfigsPerBatch = 200;

// The source and local state of one environment before this run.
struct EnvironmentMigration {
  std::string name, source_id;
  const PlannedEnvironment& planned;
  SourceEnvironment source{};                                  // only the configs that the plan selects
  std::set<std::string> source_addresses{};                    // all source configs, whether selected or not
  std::map<std::string, std::string> target_md5_by_address{};  // the local configs
  std::map<std::string, Timestamp> target_time_by_address{};   // when they were published
  std::map<std::string, MigratedConfig> migrated_by_address{};
  bool is_open = false;  // all its applications are read without a credential

  ConfigAddress target_address(const SourceConfig& config) const {
    return {name, config.application, config.cluster, config.name};
  }
};

using EnvironmentMigrations = std::map<std::string, EnvironmentMigration>;  // by name

// Everything that it refers to must outlive it. Not thread-safe.
struct MigrationContext {
  const Target& target;
  const RunOptions& options;
  const MigrationPlan& plan;
  Inventory& inventory;
  MigrationReport& report;
  Marks& marks = inventory.marks;
  std::map<std::string, Application> applications{};  // the planned applications that exist locally
  std::set<std::string> withheld_shared_configs{};    // by name: another team would get them

  void record_local_modification(const std::string& name);
  // Calls `apply` to change one property, such as an application's team, from `current` to `desired`. "" means absent.
  // The mark `state_key` has a digest of the value that was last migrated. If `current` differs from that, it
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

  // Returns an `apply` callback for reconcile_property() that sends the request, except in a dry run. It must not
  // outlive the context.
  template <class Request, class Response>
  std::function<Result<>()> make_send_callback(const contract::Operation<Request, Response>& operation,
                                               const std::type_identity_t<Request>& request) {
    return make_send_callback(api_client::make_request(operation, request), false);
  }
  // Like make_send_callback(), for a request that needs no earlier step. So a dry run has the server check it.
  template <class Request, class Response>
  std::function<Result<>()> make_create_callback(const contract::Operation<Request, Response>& operation,
                                                 const std::type_identity_t<Request>& request) {
    return make_send_callback(api_client::make_request(operation, request),
                              (operation.features & contract::kAcceptsDryRun) != 0);
  }
  std::function<Result<>()> make_send_callback(http::ClientRequest request, bool can_be_checked);
};

}  // namespace cc::importers
