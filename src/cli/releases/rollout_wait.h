// What all commands that publish do if the environment requires steps.
#pragma once

#include <optional>
#include <string>

#include "base/error_json.h"
#include "base/result.h"
#include "cli/session.h"
#include "model/rollout.h"

namespace cc::cli {

void add_no_wait(CLI::App& command, Session& session);

// Waits until the rollout is published for all instances, shows its progress on standard error, and updates `rollout`.
// Outages of the servers do not end the wait. If it is paused or abandoned, prints its status as JSON or YAML, and
// returns an error with is_stopped_rollout(). With --no-wait it returns at once.
Result<> await_rollout(Session& session, RolloutStatus& rollout);
// Exit status 3. Inline, because config-center-agent has none of these commands.
inline bool is_stopped_rollout(const Error& error) {
  return details_of(error).contains("stopped");
}

// Gives a config of a response the release that the rollout has made of it, if any.
template <class Config>
void take_release(const RolloutStatus& rollout, Config& config) {
  if (config.version != 0 || rollout.phase != RolloutStatus::Phase::published) return;
  for (const RolloutStatus::Config& each : rollout.configs) {
    if (each.key != config.key) continue;
    config.version = each.version;
    config.revision = rollout.revision;
  }
}

// Says on standard error why the config needed no steps. `at_once`: as in contract::Published.
void tell_at_once(const std::string& key, const std::string& at_once);

// await_rollout() for a response with several configs, which is updated. First names those that needed no steps: they
// stay published however the wait ends.
template <class Response>
Result<> await_rollout_of(Session& session, client::Received<Response>& response) {
  for (const auto& config : response.published)
    tell_at_once(config.key, config.at_once);
  if (!response.rollout) return {};
  TRYV(await_rollout(session, *response.rollout));
  if (response.rollout->phase == RolloutStatus::Phase::published) response.revision = response.rollout->revision;
  for (auto& config : response.published)
    take_release(*response.rollout, config);
  response.json = contract::to_json<Response>(response);
  return {};
}

// Whether there is a rollout that has not been waited for.
bool is_rolling_out(const std::optional<RolloutStatus>& rollout);
// "rolling out 2 configs as rollout-42; …", with a line break.
std::string rolling_out_text(const RolloutStatus& rollout);

}  // namespace cc::cli
