// How the response to a publish, a deletion or an import refers to the changes that it has made.
#pragma once

#include <string>
#include <string_view>

#include "contract/common.h"
#include "model/changes/change.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<ChangeState>);
const Codec& get_codec(TypeTag<ChangeKind>);

// A change that is not published yet. GET /v1/changes/{number} returns its outcome.
struct ChangeStatus {
  ChangeNumber number = 0;  // 0 in a dry run.
  std::string environment{}, application{};
  ChangeState state = ChangeState::open;
  ChangeNumber blocked_by = 0;  // The change that it waits for. If this is 0, an open change waits for its review.
};
RecordDescriptor describe(TypeTag<ChangeStatus>);

template <auto pointer>
auto unpublished_changes_member() {
  return member<pointer>("changes", "With status 202: the changes that are not published yet, one for each application")
      .omit_empty();
}
template <auto pointer>
auto steps_skipped_member() {
  return member<pointer>("steps_skipped", "Why it was published at once, although its policy requires steps")
      .omit_empty()
      .with_schema(R"({"enum": ["no_instances", "same_content"]})");
}
inline constexpr ResponseSpec kChangeStartedResponse{202, "The change is rolling out, or waits for another one"};
// In the response to a dry run: the change would take steps.
inline constexpr std::string_view kRolloutHeader = "X-Config-Rollout";
// The numbers of the changes that the request has superseded.
inline constexpr std::string_view kSupersededHeader = "X-Config-Superseded";

}  // namespace cc::contract
