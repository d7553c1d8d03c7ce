// Recent changes: one item for each revision.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/instances.h"
#include "contract/common.h"
#include "contract/configs/compare.h"

namespace cc::contract {

// Left is before the change, right after it. The name is the whole address.
struct ConfigDiffSummary : ConfigDiff {
  std::uint64_t omitted_key_count = 0;
  bool superseded = false;
  std::vector<std::string> gray_releases{};
};
RecordDescriptor describe(TypeTag<ConfigDiffSummary>);

struct ChangeAdoption {
  std::uint64_t updated_instances = 0, total = 0;
  bool incomplete = false;
  // Covers the instances that received it: `updated_instances`, and those that refused it.
  InstanceStateCounts states{};
};
RecordDescriptor describe(TypeTag<ChangeAdoption>);

// The leader found that a change published to all instances makes them fail, or it stopped a gray release.
struct ChangeFailure {
  std::string address{}, reason{};
  bool inconclusive = false, superseded = false;
};
RecordDescriptor describe(TypeTag<ChangeFailure>);

struct RecentChange {
  Revision revision = 0;
  Timestamp time{};
  std::string author{}, comment{}, action{}, emergency_reason{};
  std::uint64_t change_request = 0;
  std::string gray_name{}, gray_percent{};
  std::vector<std::string> scopes{};
  std::uint64_t scope_count = 0, config_count = 0;
  std::vector<ConfigDiffSummary> configs{};
  std::optional<ChangeAdoption> instances{};
  std::optional<ChangeFailure> failure{};
};
RecordDescriptor describe(TypeTag<RecentChange>);

struct RecentChangesQuery {
  std::string environment{}, application{}, author{};
  std::optional<Timestamp> since{}, until{};
  bool emergency = false;
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<RecentChangesQuery>);

inline constexpr Operation<RecentChangesQuery, Page<RecentChange>> kListRecentChanges{
    {.path = "/v1/changes",
     .id = "listRecentChanges",
     .tag = "Releases",
     .summary = "List the revisions that changed configs or gray releases, latest first",
     .description = "Items and their counts include only the configs that the caller may read. A page has at most 100 "
                    "items. History that only the archive has is not listed.",
     .features = kAcceptsConsistency,
     .responses = {{{200, "One item for each revision"}}}}};

}  // namespace cc::contract
