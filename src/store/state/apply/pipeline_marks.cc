#include "store/state/apply/pipeline_marks.h"

#include <algorithm>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/errors.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

Revision read_first_revision(RowCursor rows) {
  return rows.next() ? rows.get_uint(0) : 0;
}

Revision find_pipeline_mark(Database& db, const std::string& address) {
  return read_first_revision(db.query("SELECT revision FROM pipeline_mark WHERE key = ?", address));
}

// Returns the revision of the latest release if it was manual, or of the latest abandonment of a gray release if that
// is newer. Returns 0 if there is neither.
Revision last_manual_revision(Database& db, const std::string& address) {
  const Revision release =
      read_first_revision(db.query("SELECT r.revision FROM config c JOIN release r ON r.id = c.release WHERE c.key = ? "
                                   "AND (r.source = '' OR r.rolled_back_from IS NOT NULL)",
                                   address));
  const Revision abandoned = read_first_revision(
      db.query("SELECT ended FROM gray_period WHERE key = ? AND ended_how = 'gray.abandon' ORDER BY ended DESC LIMIT 1",
               address));
  return std::max(release, abandoned);
}

}  // namespace

Result<> check_unchanged_since_ci_check(ApplyContext& context, const std::string& address) {
  const log::Command& command = context.command;
  if (!command.has_pipeline_checked_revision() ||
      last_manual_revision(context.db, address) <= command.pipeline_checked_revision())
    return {};
  return context.reject_as_outdated(errors::ConfigWasPublished{.key = address});
}

void record_ci_sync(ApplyContext& context, const std::string& address) {
  if (!context.command.has_pipeline_checked_revision() || context.command.source().empty()) return;
  const Revision last = last_manual_revision(context.db, address);
  if (last > find_pipeline_mark(context.db, address))
    context.db.execute("REPLACE INTO pipeline_mark VALUES (?, ?)", address, last);
}

Result<Revision> Queries::get_last_ci_sync_revision(const std::string& address) const {
  return query([&](Database& db) -> Result<Revision> { return find_pipeline_mark(db, address); });
}

}  // namespace cc::state
