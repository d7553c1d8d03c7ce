// Gray releases.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/instances.h"
#include "contract/cluster/nodes.h"
#include "contract/common.h"
#include "contract/configs/publish_response.h"
#include "model/gray.h"

namespace cc::contract {

// A share of the instances. It is encoded as a percentage: 20, 12.5.
struct Percent {
  std::uint32_t slots = 0;
};
const Codec& get_codec(TypeTag<Percent>);

// The members that the automatic steps have in requests and in responses. Without `instances`, `percents` and
// `then_promote`, a request gets GraySteps::defaults().
struct StepPlan {
  std::uint64_t instances = 0;  // of the first step; 0: it is a percentage
  std::vector<Percent> percents{};
  std::string interval{};    // "30m"; empty: GraySteps::kDefaultInterval
  std::string on_failure{};  // "hold" or "abandon"; empty: hold
  bool then_promote = false;
  std::string prometheus_url{}, query{}, webhook_url{};
};

struct StepsRequest {
  StepPlan plan{};
  std::string token{};
};
RecordDescriptor describe(TypeTag<StepsRequest>);
// Errors: invalid_argument for the duration and for on_failure.
Result<GraySteps> to_gray_steps(const StepPlan& plan);
StepPlan to_step_plan(const GraySteps& steps);

// null in JSON if it is empty.
struct NullableSteps {
  std::optional<StepsRequest> value{};
};
const Codec& get_codec(TypeTag<NullableSteps>);

// Which instances get a gray release, now and later. Absent members stay as they are; labels, addresses and members are
// replaced together.
struct GrayTargeting {
  std::optional<Percent> percent{};
  std::optional<std::vector<std::string>> labels{}, ip_ranges{}, members{};
  std::optional<NullableSteps> steps{};

  bool is_empty() const { return !percent && !labels && !ip_ranges && !members && !steps; }
};
RecordDescriptor describe(TypeTag<GrayTargeting>);

struct GrayName {
  ConfigAddress address;
  std::string name;
};
RecordDescriptor describe(TypeTag<GrayName>);

// Absent members stay as they are.
struct PutGrayReleaseRequest {
  GrayName gray;
  Precondition precondition{};  // of the gray release
  std::optional<std::string> content{};
  std::optional<ConfigFormat> format{};
  std::optional<std::string> comment{};
  GrayTargeting targeting{};
  std::optional<bool> paused{};
  bool allow_empty = false, force = false;
};
RecordDescriptor describe(TypeTag<PutGrayReleaseRequest>);

// To promote or abandon one.
struct EndGrayReleaseRequest {
  GrayName gray;
  std::string comment{}, if_match{};
};
RecordDescriptor describe(TypeTag<EndGrayReleaseRequest>);

struct StepsResponse {
  StepPlan plan{};
  Timestamp due_at{};
  std::string actor{};
  std::vector<Percent> completed_percents{};
  std::vector<std::string> tried_members{};
};
RecordDescriptor describe(TypeTag<StepsResponse>);

// Clients get the steps only as `step_progress`, and of the slots only their number.
struct GrayReleaseResponse : GrayRelease {
  std::uint64_t instances = 0;
  InstanceStateCounts states{};
  bool watched = false;
  std::vector<NodeId> missing_nodes{};
  std::optional<StepsResponse> step_progress{};
  std::vector<LintWarning> warnings{};
  bool selects_no_instance = false;
};
RecordDescriptor describe(TypeTag<GrayRelease>);
RecordDescriptor describe(TypeTag<GrayReleaseResponse>);
GrayReleaseResponse to_gray_release_response(const GrayRelease& release, const InstanceStateCounts& states);

struct GrayFilter {
  std::optional<std::string> address{}, prefix{};  // at most one of them
};
RecordDescriptor describe(TypeTag<GrayFilter>);

struct ListGrayReleasesResponse {
  std::vector<GrayReleaseResponse> items;
};
RecordDescriptor describe(TypeTag<ListGrayReleasesResponse>);

struct AbandonGrayReleaseResponse {
  std::string address, name;
  Revision revision = 0;
  std::vector<std::string> grouped_configs;
};
RecordDescriptor describe(TypeTag<AbandonGrayReleaseResponse>);

inline constexpr Operation<GrayFilter, ListGrayReleasesResponse> kListGrayReleases{
    {.path = "/v1/gray",
     .id = "listGrayReleases",
     .tag = "Releases",
     .summary = "List gray releases: content for some instances first",
     .description =
         "Sorted by config, then in the order in which they are matched: first gray releases with labels or addresses, "
         "then those for all instances, each by start time. An instance gets the first one that matches.",
     .features = kAcceptsConsistency,
     .auth = AuthPolicy::allow_anonymous_read,
     .responses = {{{200, "The gray releases of configs that the caller may read"}}}}};

inline constexpr Operation<PutGrayReleaseRequest, GrayReleaseResponse> kPutGrayRelease{
    {.method = Method::put,
     .path = "/v1/gray/{env}/{app}/{cluster}/{name...}",
     .id = "putGrayRelease",
     .tag = "Releases",
     .summary = "Start or change a gray release",
     .description =
         "If the percentage is increased, instances are only added. Gray releases for the same instances have separate "
         "shares. If the total exceeds 100, the response is 412 with the available percentage. Everything except the "
         "content is also changed for the other gray releases of its group, for which the caller needs the same "
         "permission. If-Match and If-None-Match refer to the gray release, not to the config.",
     .features = kMutation | kAcceptsPipelineHeader,
     .responses = {{{200, "The gray release was changed"}, {201, "The gray release was started"}}},
     .extra_statuses = {404, 412}}};

inline constexpr Operation<EndGrayReleaseRequest, PublishResponse> kPromoteGrayRelease{
    {.method = Method::post,
     .path = kPutGrayRelease.path,
     .id = "promoteGrayRelease",
     .tag = "Releases",
     .summary = "Promote a gray release: publish its content for all instances, and end it",
     .description = "Gray releases of a change request with the same name are promoted in one commit.",
     .features = kMutation,
     .responses = {{{200, "A new release with this content"}}},
     .extra_statuses = {404, 412}}};

inline constexpr Operation<EndGrayReleaseRequest, AbandonGrayReleaseResponse> kAbandonGrayRelease{
    {.method = Method::delete_,
     .path = kPutGrayRelease.path,
     .id = "abandonGrayRelease",
     .tag = "Releases",
     .summary = "Abandon a gray release: all instances get the published content",
     .description = "Gray releases of a change request with the same name are abandoned in one commit.",
     .features = kMutation,
     .responses = {{{200, "Deleted"}}},
     .extra_statuses = {404, 412}}};

}  // namespace cc::contract
