// The history of gray releases, also of those that have ended: the tables gray_period and gray_content.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "model/gray.h"
#include "model/gray_content_info.h"
#include "model/types.h"

namespace cc::state {

class ApplyContext;
class Database;

// A time in which a gray release had one content and one rule.
struct GrayPeriod {
  std::string key{}, name{};
  Revision revision = 0;  // it began with this commit
  Wall time{};
  Revision begun = 0;    // GrayRelease::begun: equal for all periods of a gray release
  Revision content = 0;  // names its content for Queries::gray_content()
  GrayRule rule{};
  Revision ended = 0;  // 0: it lasts until now
  Wall ended_time{};
  // "gray.change": the next period follows; "gray.promote" or "gray.abandon"; "" while it lasts.
  std::string ended_how{};
  std::string ended_by{};  // "system" for the leader

  bool includes(Revision at) const { return revision <= at && (ended == 0 || at < ended); }
  bool includes(Wall at) const { return time <= at && (ended == 0 || at < ended_time); }
};

// Begins a period, unless content and rule are as before. Must be called after the row of gray_release was written.
void note_gray_period(ApplyContext& context, const GrayRelease& gray);

enum class GrayEnd : unsigned char { promoted, abandoned };
// The only way to end a gray release. The caller notifies the views and writes the audit record.
void delete_gray_release(ApplyContext& context, const GrayRelease& gray, GrayEnd end);

// The content that a gray release of the config got in this revision, as stored; null if there is none. Its version is
// that of the release on which it is based.
ReleasePtr find_gray_content(Database& db, const std::string& key, Revision revision);

// The contents that gray releases of the config got in this revision, or had until it.
std::vector<GrayContentInfo> gray_contents_around(Database& db, const std::string& key, Revision revision);

// Deletes the contents and periods of the config that had ended before this revision, as far as the archive has them.
void forget_gray_periods(Database& db, const std::string& key, Revision before);

}  // namespace cc::state
