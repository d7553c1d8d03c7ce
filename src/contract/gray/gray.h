// Gray releases.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/instances.h"
#include "contract/cluster/nodes.h"
#include "contract/common.h"
#include "contract/configs/published.h"
#include "model/gray.h"

namespace cc::contract {

// A share of the instances. It travels as a percentage: 20, 12.5.
struct Percent {
  std::uint32_t slots = 0;
};
const Type& type_of(Of<Percent>);

// The members that the automatic steps have in requests and in responses.
// Without `instances`, `percents` and `then_promote`, a request gets GraySteps::usual().
struct StepPlan {
  std::uint64_t instances = 0;  // of the first step; 0: it is a percentage
  std::vector<Percent> percents{};
  std::string every{};       // "30m"; empty: GraySteps::kUsualStep
  std::string on_failure{};  // "hold" or "abandon"; empty: hold
  bool then_promote = false;
  std::string prometheus{}, query{}, webhook{};
};

struct WantedSteps {
  StepPlan plan{};
  std::string token{};
};
Record describe(Of<WantedSteps>);
// Errors: invalid_argument for the duration and for on_failure.
Result<GraySteps> steps_of(const StepPlan& plan);
StepPlan plan_of(const GraySteps& steps);

// null in JSON if it is empty.
struct StepsOrNone {
  std::optional<WantedSteps> wanted{};
};
const Type& type_of(Of<StepsOrNone>);

// Which instances get a gray release, now and later. Absent members stay as they are; labels, addresses and members are
// replaced together.
struct GrayTargeting {
  std::optional<Percent> percent{};
  std::optional<std::vector<std::string>> labels{}, addresses{}, members{};
  std::optional<StepsOrNone> steps{};

  bool is_empty() const { return !percent && !labels && !addresses && !members && !steps; }
};
Record describe(Of<GrayTargeting>);

struct GrayName {
  ConfigKey key;
  std::string name;
};
Record describe(Of<GrayName>);

// Absent members stay as they are.
struct GrayChange {
  GrayName gray;
  Precondition precondition{};  // of the gray release
  std::optional<std::string> content{};
  std::optional<Format> format{};
  std::optional<std::string> comment{};
  GrayTargeting targeting{};
  std::optional<bool> held{};
  bool may_be_empty = false, force = false;
};
Record describe(Of<GrayChange>);

// To promote or abandon one.
struct GrayEnd {
  GrayName gray;
  std::string comment{}, if_match{};
};
Record describe(Of<GrayEnd>);

struct ShownSteps {
  StepPlan plan{};
  Wall due{};
  std::string by{};
  std::vector<Percent> passed{};
  std::vector<std::string> tried{};
};
Record describe(Of<ShownSteps>);

// Clients get the steps only as `shown_steps`, and of the slots only their number.
struct ShownGrayRelease : GrayRelease {
  std::uint64_t instances = 0;
  StateCounts states{};
  bool watched = false;
  std::vector<NodeId> missing_nodes{};
  std::optional<ShownSteps> shown_steps{};
  std::vector<Warning> warnings{};
  bool selects_no_instance = false;
};
Record describe(Of<GrayRelease>);
Record describe(Of<ShownGrayRelease>);
ShownGrayRelease shown_gray_release(const GrayRelease& release, const StateCounts& states);

struct GrayFilter {
  std::optional<std::string> key{}, prefix{};  // at most one of them
};
Record describe(Of<GrayFilter>);

struct GrayList {
  std::vector<ShownGrayRelease> items;
};
Record describe(Of<GrayList>);

struct AbandonedGray {
  std::string key, name;
  Revision revision = 0;
  std::vector<std::string> together_with;
};
Record describe(Of<AbandonedGray>);

inline constexpr Operation<GrayFilter, GrayList> kListGrayReleases{
    {.path = "/v1/gray",
     .id = "listGrayReleases",
     .tag = "Releases",
     .summary = "List gray releases: content for some instances first",
     .description =
         "Sorted by config, then in the order in which they are matched: first gray releases with labels or addresses, "
         "then those for all instances, each by start time. An instance gets the first one that matches.",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200, "The gray releases of configs that the caller may read"}}}}};

inline constexpr Operation<GrayChange, ShownGrayRelease> kPutGrayRelease{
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
     .accepts = kChange | kPipeline,
     .successes = {{{200, "The gray release was changed"}, {201, "The gray release was started"}}},
     .further_errors = {404, 412}}};

inline constexpr Operation<GrayEnd, Published> kPromoteGrayRelease{
    {.method = Method::post,
     .path = kPutGrayRelease.path,
     .id = "promoteGrayRelease",
     .tag = "Releases",
     .summary = "Promote a gray release: publish its content for all instances, and end it",
     .description = "Gray releases of a change request with the same name are promoted in one commit.",
     .accepts = kChange,
     .successes = {{{200, "A new release with this content"}}},
     .further_errors = {404, 412}}};

inline constexpr Operation<GrayEnd, AbandonedGray> kAbandonGrayRelease{
    {.method = Method::delete_,
     .path = kPutGrayRelease.path,
     .id = "abandonGrayRelease",
     .tag = "Releases",
     .summary = "Abandon a gray release: all instances get the published content",
     .description = "Gray releases of a change request with the same name are abandoned in one commit.",
     .accepts = kChange,
     .successes = {{{200, "Deleted"}}},
     .further_errors = {404, 412}}};

}  // namespace cc::contract
