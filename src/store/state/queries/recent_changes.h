// Lists the revisions that changed what instances read. The cost of a page depends on its revisions and on the
// applications in scope, not on the number of releases or on changes to other applications.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/page.h"
#include "model/scopes.h"
#include "model/types.h"

namespace cc::state {

class Database;
class SearchIndexReader;

struct RecentChangeFilter {
  ScopeSet scopes{{"", ""}};
  std::optional<Timestamp> since{}, until{};  // since <= time < until
  std::string author{};                       // "" matches any
  bool emergency_only = false;
  bool exclude_secrets = false;  // as if the configs that are secret, or were in that revision, had not changed
};

struct ChangedConfig {
  std::string address{};
  // A number is 0 if the config did not exist at that point. For a gray release, both are 0 or its base release.
  ReleaseNumber old_release_number = 0, new_release_number = 0;
  // The releases in their stored form. Null if there is none, if it was purged, or if the page's content budget is
  // spent.
  ReleasePtr before{}, after{};
  bool is_secret = false;   // the config was secret before or after the change, or is now
  bool superseded = false;  // the config has changed again since
};

// A failure from log::RecordFailure, or the reason why the leader abandoned or paused a gray release.
struct ChangeFailure {
  std::string address{}, reason{};
  bool is_inconclusive = false;
  bool superseded = false;  // the config, or the paused gray release, has changed since
};

// The published release of a config, for the job that watches its instances.
struct PublishedConfigStatus {
  enum class FailureVerdict : unsigned char { none, inconclusive, conclusive };

  std::string address{};
  Revision revision = 0;
  Revision content_revision = 0;  // content_revision()
  Timestamp published_at{};
  bool has_newer_gray_release = false;  // a gray release has changed since
  // Set by a log::RecordFailure for any config of the same application and revision.
  FailureVerdict failure_verdict = FailureVerdict::none;
};

// The part of one revision that is within the filter's scopes.
struct RevisionSummary {
  static constexpr std::size_t kMaxListedConfigs = 5;

  Revision revision = 0;
  Timestamp time{};
  std::string author{}, action{}, comment{}, emergency_reason{}, gray_name{};
  std::uint64_t change_request_number = 0;
  std::uint32_t gray_basis_points = 0;
  bool has_releases = false;       // false if the revision changed only gray releases
  bool gray_active = false;        // that gray release has not ended
  std::set<std::string> scopes{};  // "prod/shop"
  std::uint64_t config_count = 0;
  std::vector<ChangedConfig> configs{};    // the first kMaxListedConfigs
  std::optional<ChangeFailure> failure{};  // the first conclusive failure, or else the first one
};

// Returns at most `limit` revisions older than `before_revision`, latest first.
std::vector<RevisionSummary> read_recent_changes(Database& db, const SearchIndexReader& index,
                                                 const RecentChangeFilter& filter, Revision before_revision,
                                                 std::size_t limit);

}  // namespace cc::state
