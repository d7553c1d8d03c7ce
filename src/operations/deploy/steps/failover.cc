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

Step fence(const Topology& after, const std::string& old_primary) {
  const ShellVariables variables =
      database_variables(*after.database) + ShellVariables{{"successor", after.database->primary}};
  return {.host = old_primary,
          .name = errors::StepStopOldPrimary{},
          .check = host_script("database", "check_fenced", variables),
          .action = host_script("database", "fence", variables),
          .undo = ""};
}

Step promote(const Topology& after) {
  const ShellVariables variables = database_variables(*after.database);
  return {.host = after.database->primary,
          .name = errors::StepPromoteDatabase{},
          .check = host_script("database", "check_promoted", variables),
          .action = host_script("database", "promote", variables),
          .undo = ""};
}

Stage no_replicas_stage(const Database& database) {
  Stage stage{.name = "new hosts of the database"};
  for (const std::string& host : hosts_of(database)) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepNoReplica{},
                           .check = host_script("database_move", "check_no_replica", database_variables(database)),
                           .action = host_script("database_move", "refuse_replica", database_variables(database)),
                           .undo = ""});
  }
  return stage;
}

Step read_only_step(const Topology& before, const Host& successor) {
  const ShellVariables variables = database_variables(*before.database) +
                                   ShellVariables{{"access_file", std::string(kDatabaseAccess)},
                                                  {"access", access_to_database(*before.database, successor)}};
  return {.host = before.database->primary,
          .name = errors::StepReadOnlyPrimary{},
          .check = host_script("database_move", "check_read_only", variables),
          .action = host_script("database_move", "make_read_only", variables),
          .undo = host_script("database_move", "make_writable", variables)};
}

Step dump_step(const DesiredState& after, const Topology& before, const Host& successor) {
  const Database& database = *after.topology.database;
  const ShellVariables variables =
      database_variables(database) + ShellVariables{{"name", database.database},
                                                    {"owner", database.username},
                                                    {"password", after.secrets.database},
                                                    {"source", connection_to_database(before, successor)},
                                                    {"marker", after.run.kept() + "/database-moved"},
                                                    {"phrase", std::string(errors::WillBeCreated::kReason)}};
  return {.host = successor.name,
          .name = errors::StepDatabaseCopy{},
          .check = host_script("common", "check_marker", variables),
          .action =
              host_script("database_move", "copy_database", variables) + host_script("common", "set_marker", variables),
          .undo = "",
          .timeout = 6h};
}

}  // namespace

Result<std::string> most_advanced_replica(const Hosts& hosts, const Database& database) {
  std::string best;
  Error none = errors::NoReplicaReachable{};
  std::uint64_t highest = 0;
  for (const std::string& replica : database.replicas) {
    const std::string script = host_script("database", "received_position", database_variables(database));
    const auto result =
        hosts.connect(hosts.topology.host(replica))->run(as_root(script), {hosts.clock, hosts.clock.now() + 30s});
    const auto at =
        result && result->good() ? parse_uint(trim(result->output), "position") : parse_uint("", "position");
    if (!at) {
      const ErrorValue cause = result ? message_of_script(result->errors) : ErrorValue(result.error());
      none = std::move(none).with_advice(
          errors::AfterSemicolon{.text = errors::ErrorOfHost{.host = replica, .cause = cause}});
    } else if (best.empty() || *at > highest) {
      best = replica;
      highest = *at;
    }
  }
  if (!best.empty()) return best;
  return fail(std::move(none));
}

Stages database_failover(const DesiredState& after, const std::string& old_primary, bool lost) {
  Stages stages;
  if (!lost) stages.push_back({.name = "fence", .steps = {fence(after.topology, old_primary)}});
  stages.push_back({.name = "promote", .steps = {promote(after.topology)}});
  DesiredState desired = after;
  desired.waits_for_voters = !lost;  // the lost host may have had one
  for (Stage& stage : stages_of(desired)) {
    if (lost) std::erase_if(stage.steps, [&](const Step& step) { return step.host == old_primary; });
    stages.push_back(std::move(stage));
  }
  return stages;
}

Stages database_move(const DesiredState& after, const Topology& before) {
  const Host& successor = after.topology.host(after.topology.database->primary);
  Stages stages{no_replicas_stage(*after.topology.database)};
  for (Stage& stage : stages_of(after)) {
    if (stage.name == kRemovedServicesStage) continue;
    std::erase_if(stage.steps, [&](const Step& step) { return step.host != successor.name; });
    stages.push_back(std::move(stage));
    if (stages.back().name == kDatabaseRolesStage) break;
  }
  stages.push_back({.name = "fence", .steps = {read_only_step(before, successor)}});
  stages.push_back({.name = "move", .steps = {dump_step(after, before, successor)}});
  return stages;
}

Stages after_database_move(const DesiredState& after) {
  Stages stages = stages_of(after);
  const auto removal = std::ranges::find(stages, kRemovedServicesStage, &Stage::name);
  std::rotate(removal, removal + 1, stages.end());
  return stages;
}

std::string promoted_by_failed_failover(const std::vector<Record>& records) {
  for (const Record& record : std::views::reverse(records)) {
    const bool is_completed = !record.state.empty() || record.operation == "destroy";
    if (is_completed && record.result == "good") break;
    const auto promoted = std::ranges::find_if(record.outcomes, [](const Outcome& each) {
      return in_english(each.step) == in_english(errors::StepPromoteDatabase{}) && each.state == Outcome::State::done;
    });
    if (promoted != record.outcomes.end()) return promoted->host;
  }
  return "";
}

Stages cache_failover(const Topology& topology, const Secrets& secrets, const Run& run) {
  const Host& host = topology.host(topology.cache->sentinels.front());
  const ShellVariables variables = cache_role_variables(topology, secrets, host) +
                                   ShellVariables{{"marker", run.kept() + "/cache-failover"},
                                                  {"phrase", std::string(errors::WillBeSelected::kReason)}};
  Step step{
      .host = host.name,
      .name = errors::StepPromoteCache{},
      .check = host_script("common", "check_marker", variables),
      .action = host_script("cache_roles", "fail_over", variables) + host_script("common", "set_marker", variables),
      .undo = ""};
  return {{.name = "failover", .steps = {std::move(step)}}};
}

}  // namespace cc::deploy
