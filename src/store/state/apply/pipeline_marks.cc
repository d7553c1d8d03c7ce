#include "store/state/apply/pipeline_marks.h"

#include <algorithm>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/errors.h"
#include "store/state/command_version.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

Revision find_last_stop_revision(Database& db, const std::string& address) {
  return db.query_uint(
      "SELECT coalesce(max(c.state_revision), 0) FROM change_edit e JOIN change c ON c.number = e.change "
      "WHERE e.key = ? AND c.state IN ('stopped', 'rolled_back') AND c.first_release = 0",
      address);
}

std::string find_owning_pipeline(Database& db, const std::string& address) {
  std::string owner;
  Revision since = 0;
  if (RowCursor mark = db.query("SELECT m.pipeline, m.revision FROM pipeline_mark m JOIN config c ON c.key = m.key "
                                "WHERE m.key = ? AND m.revision >= c.created",
                                address);
      mark.next()) {
    owner = mark.get_string(0);
    since = mark.get_uint(1);
  }
  RowCursor release = db.query(
      "SELECT h.pipeline FROM config c JOIN release r ON r.config = c.number JOIN change h ON h.number = r.change "
      "WHERE c.key = ? AND r.revision >= c.created AND r.revision > ? AND h.pipeline <> '' AND r.source <> '' "
      "ORDER BY r.version DESC LIMIT 1",
      address, since);
  return release.next() ? release.get_string(0) : owner;
}

// Returns true for the write of an access key that is no run of a pipeline.
bool is_from_script(const ApplyContext& context) {
  return context.command.pipeline().empty() && context.command.actor().starts_with("key:") &&
         context.supports_command_version(kCommandVersion21);
}

// Scripts may write at a high rate, so the usual case needs no query of its own.
bool has_intervention_since(ApplyContext& context, const std::string& address, Revision checked) {
  const auto latest = find_latest_release(context, address);
  if (!latest || latest->revision <= checked) return false;
  RowCursor rows = context.db.query(
      "SELECT revision, author, rolled_back_from IS NOT NULL FROM release WHERE config = ? ORDER BY version DESC, id "
      "DESC",
      latest->config_id);
  while (rows.next() && rows.get_uint(0) > checked) {
    if (!rows.get_string_view(1).starts_with("key:") || rows.get_bool(2)) return true;
  }
  return false;
}

}  // namespace

Result<> check_unchanged_since_ci_check(ApplyContext& context, const std::string& address) {
  const log::Command& command = context.command;
  if (!command.has_pipeline_checked_revision()) return {};
  if (is_from_script(context)) {
    if (!has_intervention_since(context, address, command.pipeline_checked_revision())) return {};
    return context.reject_as_outdated(errors::ConfigWasPublished{.key = address});
  }
  const Revision manual = context.db.query_uint(
      "SELECT r.revision FROM config c JOIN release r ON r.id = c.release WHERE c.key = ? "
      "AND (r.source = '' OR r.rolled_back_from IS NOT NULL)",
      address);
  if (std::max(manual, find_last_stop_revision(context.db, address)) <= command.pipeline_checked_revision()) return {};
  return context.reject_as_outdated(errors::ConfigWasPublished{.key = address});
}

void record_ci_sync(ApplyContext& context, const std::string& address) {
  const log::Command& command = context.command;
  if (command.pipeline().empty() && (!command.has_pipeline_checked_revision() || command.source().empty())) return;
  if (is_from_script(context)) return;
  Database& db = context.db;
  const Revision published =
      db.query_uint("SELECT r.revision FROM config c JOIN release r ON r.id = c.release WHERE c.key = ?", address);
  if (published == 0) return;
  const Revision revision = std::max(published, find_last_stop_revision(db, address));
  const std::string pipeline = command.pipeline().empty() ? find_owning_pipeline(db, address) : command.pipeline();
  db.execute(
      "INSERT INTO pipeline_mark VALUES (?, ?, ?) ON CONFLICT (key) DO UPDATE "
      "SET revision = excluded.revision, pipeline = excluded.pipeline "
      "WHERE revision <> excluded.revision OR pipeline <> excluded.pipeline",
      address, revision, pipeline);
}

Result<Revision> Queries::get_last_ci_sync_revision(const std::string& address) const {
  return query([&](Database& db) -> Result<Revision> {
    return db.query_uint("SELECT revision FROM pipeline_mark WHERE key = ?", address);
  });
}

Result<std::string> Queries::get_owning_pipeline(const std::string& address) const {
  return query([&](Database& db) -> Result<std::string> { return find_owning_pipeline(db, address); });
}

}  // namespace cc::state
