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
  std::string address{}, name{};
  Revision revision = 0;  // it began with this commit
  Timestamp time{};
  Revision start_revision = 0;    // GrayRelease::start_revision: equal for all periods of a gray release
  Revision content_revision = 0;  // identifies its content for Queries::get_gray_content()
  GrayRule rule{};
  Revision end_revision = 0;  // 0: it lasts until now
  Timestamp ended_at{};
  // "gray.change": the next period follows; "gray.promote" or "gray.abandon"; "" while it lasts.
  std::string end_action{};
  std::string ended_by{};  // "system" for the leader

  bool includes(Revision at) const { return revision <= at && (end_revision == 0 || at < end_revision); }
  bool includes(Timestamp at) const { return time <= at && (end_revision == 0 || at < ended_at); }
};

// Begins a period, unless content and rule are as before. Must be called after the row of gray_release was written.
void record_gray_period(ApplyContext& context, const GrayRelease& gray);

enum class GrayOutcome : unsigned char { promoted, abandoned };
// The only way to end a gray release. The caller writes the audit record.
void delete_gray_release(ApplyContext& context, const GrayRelease& gray, GrayOutcome outcome);

// Returns the stored content that a gray release of the config got in this revision, or null. Its number is that of its
// base release.
ReleasePtr find_gray_content(Database& db, const std::string& address, Revision revision);

// The contents that gray releases of the config got in this revision, or had until it.
std::vector<GrayContentInfo> find_gray_contents_changed_at(Database& db, const std::string& address, Revision revision);

// Deletes the contents and periods of the config that had ended before this revision, as far as the archive has them.
void purge_gray_periods(Database& db, const std::string& address, Revision before);

}  // namespace cc::state
