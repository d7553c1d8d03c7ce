// Rollouts: the changes in an environment that requires steps.
#pragma once

#include <string>

#include "contract/common.h"
#include "model/rollout.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<RolloutStatus::Phase>);
RecordDescriptor describe(TypeTag<RolloutStatus::ConfigRelease>);
RecordDescriptor describe(TypeTag<RolloutStatus>);

// For the responses of changes.
template <auto pointer>
auto rollout_member() {
  return member<pointer>("rollout",
                         "With status 202: the environment requires steps, so the configs that are named here are not "
                         "published yet. GET /v1/rollouts/{rollout} returns the outcome");
}
template <auto pointer>
auto rollout_skip_reason_member() {
  return member<pointer>("rollout_skipped", "Why it was published at once, although its environment requires steps")
      .omit_empty()
      .with_schema(R"({"enum": ["new", "no_instances", "same_content"]})");
}
inline constexpr ResponseSpec kRolloutStartedResponse{202, "Rolling out: the environment requires steps"};
// In the response to a dry run.
inline constexpr std::string_view kRolloutHeader = "X-Config-Rollout";
// In the response to a change that has replaced rollouts.
inline constexpr std::string_view kAbandonedHeader = "X-Config-Abandoned";

struct ReadRolloutRequest {
  std::string name;
};
RecordDescriptor describe(TypeTag<ReadRolloutRequest>);

inline constexpr Operation<ReadRolloutRequest, RolloutStatus> kReadRollout{
    {.path = "/v1/rollouts/{rollout}",
     .id = "readRollout",
     .tag = "Releases",
     .summary = "Read the status of a running or finished rollout",
     .description =
         "While it runs, a rollout is a gray release of this name for each of its configs. A finished one is "
         "available as long as it is in the recent changes.",
     .features = kAcceptsConsistency,
     .responses = {{{200, "The rollout, with those of its configs that the caller may read"}}},
     .extra_statuses = {404}}};

}  // namespace cc::contract
