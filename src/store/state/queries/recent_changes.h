// The revisions that have changed what instances read, latest first. The work for a page depends on its revisions and
// on the applications that the scopes name: not on the number of releases, nor on the changes of other applications.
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
class IndexReader;

struct RecentChangeFilter {
  ScopeSet scopes{{"", ""}};
  std::optional<Timestamp> since{}, until{};  // since <= time < until
  std::string author{};                       // "": any
  bool emergency_only = false;                // only emergencies
};

struct ChangedConfig {
  std::string address{};
  ReleaseNumber old_release_number = 0,
                new_release_number = 0;  // 0: it does not exist. For a gray release both are 0, or its base
  // As stored. Null if there is none, if it is no longer kept, or if the page has too many bytes of contents.
  ReleasePtr before{}, after{};
  bool secret = false;  // before, after or now
  bool superseded = false;
};

// See log::RecordFailure. For a gray release: why the leader has abandoned or paused it.
struct ChangeFailure {
  std::string address{}, reason{};
  bool inconclusive = false;
  bool superseded = false;  // the config, or the paused gray release
};

// The published release of a config, for the job that watches its instances.
struct PublishedConfigStatus {
  enum class FailureVerdict : unsigned char { none, inconclusive, conclusive };

  std::string address{};
  Revision revision = 0;
  Revision content_id = 0;  // content_id()
  Timestamp published_at{};
  bool has_newer_gray = false;  // a gray release has changed since
  FailureVerdict failure_verdict =
      FailureVerdict::none;  // by log::RecordFailure, also for another config of its application and revision
};

// One revision, as far as it is within the scopes.
struct RevisionSummary {
  static constexpr std::size_t kMaxListedConfigs = 5;

  Revision revision = 0;
  Timestamp time{};
  std::string author{}, action{}, comment{}, emergency_reason{}, gray_name{};
  std::uint64_t change_request_number = 0;
  std::uint32_t gray_share = 0;
  bool has_releases = false;       // false: it has only changed gray releases
  bool gray_active = false;        // that gray release has not ended
  std::set<std::string> scopes{};  // "prod/shop"
  std::uint64_t config_count = 0;
  std::vector<ChangedConfig> configs{};    // the first ones
  std::optional<ChangeFailure> failure{};  // of several applications: the first one, or the first conclusive one
};

// At most `limit` revisions that are older than `before_revision`.
std::vector<RevisionSummary> read_recent_changes(Database& db, const IndexReader& index,
                                                 const RecentChangeFilter& filter, Revision before_revision,
                                                 std::size_t limit);

}  // namespace cc::state
