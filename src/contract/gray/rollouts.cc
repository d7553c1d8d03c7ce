#include "contract/gray/rollouts.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<RolloutStatus::Phase>) {
  return lenient_enum_codec<RolloutStatus::Phase::abandoned, RolloutStatus::Phase::rolling_out>();
}

RecordDescriptor describe(TypeTag<RolloutStatus::ConfigRelease> tag) {
  using T = RolloutStatus::ConfigRelease;
  return make_descriptor(
      tag, {}, member<&T::address>("address"),
      member<&T::release_number>("release", "Its release, once the rollout is published").omit_empty());
}

RecordDescriptor describe(TypeTag<RolloutStatus> tag) {
  using T = RolloutStatus;
  return make_descriptor(
      tag,
      {.name = "RolloutStatus",
       .description = "A change that is rolled out in the steps that its environment requires",
       .example = R"({"name": "rollout-42", "status": "rolling out", "revision": 42,
                   "configs": [{"address": "prod/order-service/default/application.yaml"}]})"},
      member<&T::name>("name", "The name of its gray releases; empty after a dry run"),
      member<&T::phase>("status", "published: for all instances"), member<&T::configs>("configs"),
      member<&T::revision>("revision", "The revision in which it ended; until then, the one in which it started"),
      member<&T::reason>("reason", "Why it waits, is paused, or was abandoned").omit_empty(),
      member<&T::ended_by>("ended_by", "The user or access key that has abandoned it, or system").omit_empty());
}

RecordDescriptor describe(TypeTag<ReadRolloutRequest> tag) {
  return make_descriptor(
      tag, {}, path_param<&ReadRolloutRequest::name>("rollout", "The name of the rollout", R"("rollout-42")"));
}

}  // namespace cc::contract
