#include "contract/gray/rollouts.h"

namespace cc::contract {

const Type& type_of(Of<RolloutStatus::Phase>) {
  return response_word<RolloutStatus::Phase::abandoned, RolloutStatus::Phase::rolling_out>();
}

Record describe(Of<RolloutStatus::Config> of) {
  using T = RolloutStatus::Config;
  return record(of, {}, member<&T::key>("key"),
                member<&T::version>("version", "Its release, once the rollout is published").if_set());
}

Record describe(Of<RolloutStatus> of) {
  using T = RolloutStatus;
  return record(
      of,
      {.name = "RolloutStatus",
       .description = "A change that is rolled out in the steps that its environment requires",
       .example = R"({"name": "rollout-42", "status": "rolling out", "revision": 42,
                   "configs": [{"key": "prod/order-service/default/application.yaml"}]})"},
      member<&T::name>("name", "The name of its gray releases; empty after a dry run"),
      member<&T::phase>("status", "published: for all instances"), member<&T::configs>("configs"),
      member<&T::revision>("revision", "The revision in which it ended; until then, the one in which it started"),
      member<&T::reason>("reason", "Why it waits, is paused, or was abandoned").if_set(),
      member<&T::ended_by>("ended_by", "The user or access key that has abandoned it, or system").if_set());
}

Record describe(Of<RolloutName> of) {
  return record(of, {}, in_path<&RolloutName::name>("rollout", "The name of the rollout", R"("rollout-42")"));
}

}  // namespace cc::contract
