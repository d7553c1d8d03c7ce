#include "operations/deploy/steps/failover.h"

#include <algorithm>
#include <ranges>

#include "base/errors.h"
#include "base/text/text.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/scripts/errors.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

Step fence_step(const Topology& target, const std::string& old_primary) {
  const ShellVariables variables =
      database_shell_variables(*target.database) + ShellVariables{{"successor", target.database->primary}};
  return {.host = old_primary,
          .name = errors::StepStopOldPrimary{},
          .check_script = make_host_script("database", "check_fenced", variables),
          .apply_script = make_host_script("database", "fence", variables)};
}

Step promote_step(const Topology& target) {
  const ShellVariables variables = database_shell_variables(*target.database);
  return {.host = target.database->primary,
          .name = errors::StepPromoteDatabase{},
          .check_script = make_host_script("database", "check_promoted", variables),
          .apply_script = make_host_script("database", "promote", variables)};
}

Stage no_replicas_stage(const DatabaseSpec& database) {
  Stage stage{.name = "new hosts of the database"};
  for (const std::string& host : database_hosts(database)) {
    stage.steps.push_back(
        {.host = host,
         .name = errors::StepNoReplica{},
         .check_script = make_host_script("database_migration", "check_no_replica", database_shell_variables(database)),
         .apply_script = make_host_script("database_migration", "reject_replica", database_shell_variables(database))});
  }
  return stage;
}

Step read_only_step(const Topology& current, const Host& successor) {
  const ShellVariables variables = database_shell_variables(*current.database) +
                                   ShellVariables{{"access_file", std::string(kDatabaseHbaPath)},
                                                  {"access", database_hba_line(*current.database, successor)}};
  return {.host = current.database->primary,
          .name = errors::StepReadOnlyPrimary{},
          .check_script = make_host_script("database_migration", "check_read_only", variables),
          .apply_script = make_host_script("database_migration", "make_read_only", variables),
          .undo_script = make_host_script("database_migration", "make_writable", variables)};
}

Step dump_step(const DesiredState& target, const Topology& current, const Host& successor) {
  const DatabaseSpec& database = *target.topology.database;
  const ShellVariables variables =
      database_shell_variables(database) + ShellVariables{{"name", database.database},
                                                          {"owner", database.username},
                                                          {"password", target.secrets.database_password},
                                                          {"source", database_conninfo(current, successor)},
                                                          {"marker", target.run.state_dir() + "/database-moved"},
                                                          {"phrase", std::string(errors::WillBeCreated::kReason)}};
  return {.host = successor.name,
          .name = errors::StepDatabaseCopy{},
          .check_script = make_host_script("common", "check_marker", variables),
          .apply_script = make_host_script("database_migration", "copy_database", variables) +
                          make_host_script("common", "set_marker", variables),
          .timeout = 6h};
}

}  // namespace

Result<std::string> find_most_advanced_replica(const HostContext& hosts, const DatabaseSpec& database) {
  std::string best;
  Error error = errors::NoReplicaReachable{};
  std::uint64_t highest = 0;
  for (const std::string& replica : database.replicas) {
    const std::string script = make_host_script("database", "received_wal_bytes", database_shell_variables(database));
    const auto result = hosts.run_as_root(replica, script, 30s);
    const auto position =
        result && result->succeeded() ? parse_uint(trim(result->stdout_text), "position") : parse_uint("", "position");
    if (!position) {
      const MessageArg cause = result ? script_output_to_message(result->stderr_text) : MessageArg(result.error());
      error = std::move(error).with_advice(
          errors::AfterSemicolon{.text = errors::ErrorOfHost{.host = replica, .cause = cause}});
    } else if (best.empty() || *position > highest) {
      best = replica;
      highest = *position;
    }
  }
  if (!best.empty()) return best;
  return fail(std::move(error));
}

Stages make_database_failover_stages(const DesiredState& target_state, const std::string& old_primary,
                                     bool primary_lost) {
  Stages stages;
  if (!primary_lost) stages.push_back({.name = "fence", .steps = {fence_step(target_state.topology, old_primary)}});
  stages.push_back({.name = "promote", .steps = {promote_step(target_state.topology)}});
  DesiredState desired = target_state;
  desired.wait_for_voters = !primary_lost;  // The lost host may have run a voter.
  for (Stage& stage : make_deployment_stages(desired)) {
    if (primary_lost) std::erase_if(stage.steps, [&](const Step& step) { return step.host == old_primary; });
    stages.push_back(std::move(stage));
  }
  return stages;
}

Stages make_database_migration_stages(const DesiredState& desired, const Topology& current) {
  const Host& successor = desired.topology.host(desired.topology.database->primary);
  Stages stages{no_replicas_stage(*desired.topology.database)};
  for (Stage& stage : make_deployment_stages(desired)) {
    if (stage.name == kRemovedServicesStageName) continue;
    std::erase_if(stage.steps, [&](const Step& step) { return step.host != successor.name; });
    stages.push_back(std::move(stage));
    if (stages.back().name == kDatabaseRolesStageName) break;
  }
  stages.push_back({.name = "fence", .steps = {read_only_step(current, successor)}});
  stages.push_back({.name = "move", .steps = {dump_step(desired, current, successor)}});
  return stages;
}

Stages make_database_cutover_stages(const DesiredState& desired) {
  Stages stages = make_deployment_stages(desired);
  const auto removal = std::ranges::find(stages, kRemovedServicesStageName, &Stage::name);
  std::rotate(removal, removal + 1, stages.end());
  return stages;
}

std::string find_incomplete_failover_target(const std::vector<DeploymentRecord>& records) {
  for (const DeploymentRecord& record : std::views::reverse(records)) {
    const bool is_completed = !record.fingerprint.empty() || record.operation == "destroy";
    if (is_completed && record.outcome == "good") break;
    const auto promoted = std::ranges::find_if(record.step_results, [](const StepResult& outcome) {
      return to_english(outcome.step_name) == to_english(errors::StepPromoteDatabase{}) &&
             outcome.state == StepResult::State::done;
    });
    if (promoted != record.step_results.end()) return promoted->host;
  }
  return "";
}

Stages make_cache_failover_stages(const Topology& topology, const Secrets& secrets, const DeploymentRun& run) {
  const Host& host = topology.host(topology.cache->sentinels.front());
  const ShellVariables variables = cache_role_shell_variables(topology, secrets, host) +
                                   ShellVariables{{"marker", run.state_dir() + "/cache-failover"},
                                                  {"phrase", std::string(errors::WillBeSelected::kReason)}};
  Step step{.host = host.name,
            .name = errors::StepPromoteCache{},
            .check_script = make_host_script("common", "check_marker", variables),
            .apply_script = make_host_script("cache_roles", "fail_over", variables) +
                            make_host_script("common", "set_marker", variables)};
  return {{.name = "failover", .steps = {std::move(step)}}};
}

}  // namespace cc::deploy
