// The revisions that have changed what instances read, newest first. The work for a page depends on its revisions and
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

struct ChangeFilter {
  Scopes scopes{{"", ""}};
  std::optional<Wall> since{}, until{};  // since <= time < until
  std::string author{};                  // "": any
  bool emergency = false;                // only emergencies
};

struct ChangedConfig {
  std::string key{};
  Version version_before = 0, version_after = 0;  // 0: it does not exist. For a gray release both are 0, or its base
  // As stored. Null if there is none, if it is no longer kept, or if the page has too many bytes of contents.
  ReleasePtr before{}, after{};
  bool secret = false;  // before, after or now
  bool changed_since = false;
};

// See log::RecordFailure. For a gray release: why the leader has abandoned or paused it.
struct FailureOfChange {
  std::string key{}, reason{};
  bool inconclusive = false;
  bool changed_since = false;  // the config, or the paused gray release
};

// The published release of a config, for the job that watches its instances.
struct PublishedContent {
  enum class Mark : unsigned char { none, inconclusive, conclusive };

  std::string key{};
  Revision revision = 0;
  Revision content = 0;  // content_id()
  Wall time{};
  bool has_newer_gray = false;  // a gray release has changed since
  Mark mark = Mark::none;       // by log::RecordFailure, also for another config of its application and revision
};

// One revision, as far as it is within the scopes.
struct ChangeOfRevision {
  static constexpr std::size_t kListedConfigs = 5;

  Revision revision = 0;
  Wall time{};
  std::string author{}, action{}, comment{}, emergency{}, gray_name{};
  std::uint64_t change_request = 0;
  std::uint32_t gray_share = 0;
  bool has_releases = false;       // false: it has only changed gray releases
  bool gray_runs = false;          // that gray release has not ended
  std::set<std::string> places{};  // "prod/shop"
  std::uint64_t config_count = 0;
  std::vector<ChangedConfig> configs{};      // the first ones
  std::optional<FailureOfChange> failure{};  // of several applications: the first one, or the first conclusive one
};

// At most `limit` revisions that are older than `before`.
std::vector<ChangeOfRevision> read_recent_changes(Database& db, const IndexReader& index, const ChangeFilter& filter,
                                                  Revision before, std::size_t limit);

}  // namespace cc::state
