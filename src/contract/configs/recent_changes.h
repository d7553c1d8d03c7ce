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
struct ConfigSummary : ComparedConfig {
  std::uint64_t more_keys = 0;
  bool changed_since = false;
  std::vector<std::string> gray_releases{};
};
Record describe(Of<ConfigSummary>);

struct InstancesWithChange {
  std::uint64_t have = 0, total = 0;
  bool incomplete = false;
  StateCounts states{};  // of those that have got it: `have`, and those that have refused it
};
Record describe(Of<InstancesWithChange>);

// The leader has found that a change for all harms its instances, or has stopped a gray release.
struct ChangeFailure {
  std::string key{}, reason{};
  bool inconclusive = false, changed_since = false;
};
Record describe(Of<ChangeFailure>);

struct RecentChange {
  Revision revision = 0;
  Wall time{};
  std::string author{}, comment{}, action{}, emergency{};
  std::uint64_t change_request = 0;
  std::string gray{}, gray_percent{};
  std::vector<std::string> places{};
  std::uint64_t place_count = 0, config_count = 0;
  std::vector<ConfigSummary> configs{};
  std::optional<InstancesWithChange> instances{};
  std::optional<ChangeFailure> failure{};
};
Record describe(Of<RecentChange>);

struct RecentChangesQuery {
  std::string environment{}, application{}, author{};
  std::optional<Wall> since{}, until{};
  bool emergency = false;
  PageRequest page{};
};
Record describe(Of<RecentChangesQuery>);

inline constexpr Operation<RecentChangesQuery, Page<RecentChange>> kListRecentChanges{
    {.path = "/v1/changes",
     .id = "listRecentChanges",
     .tag = "Releases",
     .summary = "List the revisions that changed configs or gray releases, latest first",
     .description = "Items and their counts include only the configs that the caller may read. A page has at most 100 "
                    "items. History that only the archive has is not listed.",
     .accepts = kConsistency,
     .successes = {{{200, "One item for each revision"}}}}};

}  // namespace cc::contract
