// The steps of a change, and those that an environment or a team requires.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "contract/nullable.h"
#include "model/changes/steps.h"

namespace cc::contract {

// A share of the instances. It is encoded as a percentage: 20, 12.5.
struct Percent {
  std::uint32_t share = 0;
};
const Codec& get_codec(TypeTag<Percent>);

// A guard in a response. The URLs name only the server.
struct GuardSettings {
  std::string prometheus_url{}, query{}, webhook_url{};
  std::string on_failure{};  // "pause" or "stop"
  std::string token{};       // Always empty. It is part of the schema that /v1 has promised.
};
RecordDescriptor describe(TypeTag<GuardSettings>);

// Absent members keep their value. service::prepare_steps() merges it with the stored guard.
struct GuardRequest {
  std::optional<std::string> prometheus_url{}, query{}, webhook_url{};
  std::optional<std::string> on_failure{};  // "pause" or "stop". Empty means "pause".
  std::optional<std::string> token{};       // Empty removes it.
};
RecordDescriptor describe(TypeTag<GuardRequest>);

// Absent members keep their value.
struct StepsRequest {
  std::optional<std::uint64_t> instances{};
  std::optional<std::vector<Percent>> percents{};
  std::optional<std::string> interval{}, bake_time{};  // Durations such as "30m". Empty means the default.
  std::optional<bool> auto_rollback{}, waits_for_restart{};
  std::optional<bool> then_publish{};
  std::optional<Nullable<GuardRequest>> guard{};
};
RecordDescriptor describe(TypeTag<StepsRequest>);
using NullableSteps = Nullable<StepsRequest>;

// Returns `before` with the members of `request`, except its guard. New steps without `instances`, `percents` and
// `then_publish` are those of Steps::defaults(). Fails with invalid_argument.
Result<Steps> merge_steps(const StepsRequest& request, const std::optional<Steps>& before);
// Like merge_steps(), for the steps of a policy, which always publish.
Result<Steps> merge_policy_steps(StepsRequest request, const std::optional<Steps>& before);

struct StepsResponse {
  std::uint64_t instances = 0;
  std::vector<Percent> percents{};  // All steps, including those already taken.
  std::string interval{}, bake_time{};
  bool auto_rollback = true, waits_for_restart = false;
  bool then_publish = false;
  std::vector<GuardSettings> guards{};
};
RecordDescriptor describe(TypeTag<StepsResponse>);
StepsResponse to_steps_response(const Steps& steps);

}  // namespace cc::contract
