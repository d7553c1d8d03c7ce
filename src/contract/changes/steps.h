// The steps of a change, and those that an environment or a team requires.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "model/changes/steps.h"

namespace cc::contract {

// A share of the instances. It is encoded as a percentage: 20, 12.5.
struct Percent {
  std::uint32_t share = 0;
};
const Codec& get_codec(TypeTag<Percent>);

// In responses, the URLs name only the server. Sending such a URL back keeps the stored one, and its token.
struct GuardSettings {
  std::string prometheus_url{}, query{}, webhook_url{};
  std::string on_failure{};  // "pause" or "stop". Empty means "pause".
  std::string token{};       // Never in responses.
};
RecordDescriptor describe(TypeTag<GuardSettings>);

// Without `instances`, `percents` and `then_publish`, a request means Steps::defaults(). Required steps always publish.
struct StepsRequest {
  std::uint64_t instances = 0;
  std::vector<Percent> percents{};
  std::string interval{}, bake_time{};  // Durations such as "30m". Empty means the default.
  std::optional<bool> auto_rollback{};
  bool then_publish = false;
  std::optional<GuardSettings> guard{};
};
RecordDescriptor describe(TypeTag<StepsRequest>);
// Fails with invalid_argument. The guard has its whole URL, and its token in Guard::encrypted_credentials, until
// service::prepare_steps() encrypts them.
Result<Steps> to_steps(const StepsRequest& request);

// null in JSON if it is empty. With std::optional, a request can thus distinguish absent, null and steps.
struct NullableSteps {
  std::optional<StepsRequest> value{};
};
const Codec& get_codec(TypeTag<NullableSteps>);

struct StepsResponse {
  std::uint64_t instances = 0;
  std::vector<Percent> percents{};  // All steps, including those already taken.
  std::string interval{}, bake_time{};
  bool auto_rollback = true;
  bool then_publish = false;
  std::vector<GuardSettings> guards{};
};
RecordDescriptor describe(TypeTag<StepsResponse>);
StepsResponse to_steps_response(const Steps& steps);

}  // namespace cc::contract
