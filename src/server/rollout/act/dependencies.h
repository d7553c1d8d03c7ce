// What the leader's jobs for rollouts need from the node.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "server/rollout/observe/fleet.h"
#include "server/rollout/observe/guard_client.h"
#include "server/service/history/automatic_rollback.h"
#include "store/encryption/keyring.h"
#include "store/proto/command.pb.h"
#include "store/state/queries/queries.h"

namespace cc::rollout {

// Most of the functions block.
struct Dependencies {
  const state::Queries& queries;
  const Clock& clock;
  std::function<log::Command()> make_command{};                      // An empty one of the system, with a new ID.
  std::function<Result<>(std::string command)> propose{};            // Waits for the outcome of a serialized command.
  std::function<Result<GuardVerdict>(const Change&)> query_guard{};  // Called by several threads.
  std::function<Result<log::Command>(ChangeNumber)> check_step{};    // service::check_change_step()
  std::function<Result<service::RollbackRisks>(ChangeNumber)> find_risks{};  // service::find_rollback_risks()
  std::function<Result<>(const log::StopChange&)> roll_back{};               // service::roll_back_failed_change()
  Fleet::FleetQuery query_instances{};                                       // service::query_config_instances()
  std::function<std::vector<std::string>()> query_changed_configs{};  // service::query_recently_changed_configs()
  std::string shared_application{};                                   // "": there is none
  std::function<encryption::KeyringPtr()> get_keyring = [] { return nullptr; };
  // False while a node has release 2.0.0, which knows no experiments.
  std::function<bool()> is_upgraded = [] { return true; };
};

}  // namespace cc::rollout
