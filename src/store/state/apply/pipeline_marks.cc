#include "store/state/apply/pipeline_marks.h"

#include <algorithm>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/errors.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

Revision first_revision_in(Rows rows) {
  return rows.next() ? rows.number(0) : 0;
}

Revision find_pipeline_mark(Database& db, const std::string& key) {
  return first_revision_in(db.query("SELECT revision FROM pipeline_mark WHERE key = ?", key));
}

// The latest release unless a pipeline wrote it, or the latest abandoned gray release; 0: neither.
Revision last_intervention(Database& db, const std::string& key) {
  const Revision release =
      first_revision_in(db.query("SELECT r.revision FROM config c JOIN release r ON r.id = c.release WHERE c.key = ? "
                                 "AND (r.source = '' OR r.rolled_back_from IS NOT NULL)",
                                 key));
  const Revision abandoned = first_revision_in(db.query(
      "SELECT ended FROM gray_period WHERE key = ? AND ended_how = 'gray.abandon' ORDER BY ended DESC LIMIT 1", key));
  return std::max(release, abandoned);
}

}  // namespace

Result<> check_pipeline_is_current(ApplyContext& context, const std::string& key) {
  const log::Command& command = context.command;
  if (!command.has_pipeline_checked() || last_intervention(context.db, key) <= command.pipeline_checked()) return {};
  return context.refuse_outdated(errors::ConfigWasPublished{.key = key});
}

void mark_as_equal(ApplyContext& context, const std::string& key) {
  if (!context.command.has_pipeline_checked() || context.command.source().empty()) return;
  const Revision last = last_intervention(context.db, key);
  if (last > find_pipeline_mark(context.db, key)) context.db.run("REPLACE INTO pipeline_mark VALUES (?, ?)", key, last);
}

Result<Revision> Queries::pipeline_mark(const std::string& key) const {
  return query([&](Database& db) -> Result<Revision> { return find_pipeline_mark(db, key); });
}

}  // namespace cc::state
