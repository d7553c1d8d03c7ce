// Lets publishing commands wait for the rollout, in environments that require steps.
#pragma once

#include <optional>
#include <string>

#include "base/error_json.h"
#include "base/result.h"
#include "cli/session.h"
#include "model/rollout.h"

namespace cc::cli {

void add_no_wait_flag(CLI::App& command, Session& session);

// Waits until the rollout is published for all instances, shows its progress on standard error, and updates `rollout`.
// Outages of the servers do not end the wait. If it is paused or abandoned, prints its status as JSON or YAML, and
// returns an error with is_rollout_stopped_error(). With --no-wait it returns at once.
Result<> wait_for_rollout(Session& session, RolloutStatus& rollout);
// These errors cause exit status 3. Inline, because config-center-agent has none of these commands.
inline bool is_rollout_stopped_error(const Error& error) {
  return parse_error_details(error).contains("stopped");
}

// Gives a config of a response the release that the rollout has made of it, if any.
template <class Config>
void update_release_from_rollout(const RolloutStatus& rollout, Config& config) {
  if (config.release_number != 0 || rollout.phase != RolloutStatus::Phase::published) return;
  for (const RolloutStatus::ConfigRelease& entry : rollout.configs) {
    if (entry.address != config.address) continue;
    config.release_number = entry.release_number;
    config.revision = rollout.revision;
  }
}

// Prints to standard error why the config needed no steps. `skip_reason` is PublishResponse::rollout_skip_reason.
void report_skipped_rollout(const std::string& address, const std::string& skip_reason);

// wait_for_rollout() for a response with several configs, which is updated. First names those that needed no steps:
// they stay published however the wait ends.
template <class Response>
Result<> wait_for_commit_rollout(Session& session, api_client::ParsedResponse<Response>& response) {
  for (const auto& config : response.published)
    report_skipped_rollout(config.address, config.rollout_skip_reason);
  if (!response.rollout) return {};
  TRYV(wait_for_rollout(session, *response.rollout));
  if (response.rollout->phase == RolloutStatus::Phase::published) response.revision = response.rollout->revision;
  for (auto& config : response.published)
    update_release_from_rollout(*response.rollout, config);
  response.json = contract::to_json<Response>(response);
  return {};
}

// Whether there is a rollout that has not been waited for.
bool is_rolling_out(const std::optional<RolloutStatus>& rollout);
// "rolling out 2 configs as rollout-42; …", with a line break.
std::string format_rollout_started(const RolloutStatus& rollout);

}  // namespace cc::cli
