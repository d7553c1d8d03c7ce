// Detects conflicts with changes of other users, before several changes that are not one commit.
#pragma once

#include <string>
#include <vector>

#include "cli/session.h"
#include "contract/configs/configs.h"
#include "model/types.h"

namespace cc::cli {

// conflict when the draft of `key` belongs to another user. A missing draft is no conflict.
Result<> check_draft_is_own(Session& session, const ConfigKey& key);

// The latest change of a config: "alice published version 3 at 2026-12-21T08:00:00.000Z (hotfix)".
Result<std::string> newest_change(Session& session, const ConfigKey& key);

// The name of the running rollout of a config; empty if it has none.
Result<std::string> running_rollout(Session& session, const ConfigKey& key);

// The notices for the rollouts that a change of these configs will abandon; none unless the command is an emergency.
std::vector<std::string> notices_of_emergency(Session& session, const std::vector<ConfigKey>& keys);

// Session::call() for an operation that publishes these configs. Adds those notices if it succeeds.
template <class Endpoint, class Request>
auto call_to_publish(Session& session, const Endpoint& operation, const Request& request,
                     const std::vector<ConfigKey>& keys) {
  const std::vector<std::string> notices = notices_of_emergency(session, keys);
  auto outcome = session.call(operation, request);
  if (!outcome) return outcome;
  for (const std::string& each : notices)
    session.add_notice(each);
  return outcome;
}

// The same for contract::kWriteConfigs.
Result<client::Received<contract::Committed>> write_configs(Session& session, const contract::ConfigWrites& writes);

}  // namespace cc::cli
