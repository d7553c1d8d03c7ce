// Deletes the old history that the leader selected with Queries::find_purge_candidates(). The conditions are checked
// again here, because the state may have changed since.
#include <algorithm>
#include <utility>
#include <vector>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/promotion_rows.h"
#include "store/state/changes/change_rows.h"
#include "store/state/cluster_clock.h"
#include "store/state/purge_watermark.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

void purge_ended_change(ApplyContext& context, ChangeNumber number) {
  Database& db = context.db;
  if (!db.has_row("SELECT 1 FROM change WHERE number = ? AND " CC_CAN_PURGE_CHANGE, number)) return;
  const std::vector<Edit> edits = load_edits(db, number);
  purge_change(db, number);
  // A config that only stopped changes have created has no tombstone, with which its overlay would go.
  for (const Edit& edit : edits) {
    std::string address = edit.address.to_string();
    if (edit.draft_revision != 0) delete_abandoned_promotions(db, address);
    if (db.execute("DELETE FROM overlay WHERE key = ?1 AND NOT EXISTS (SELECT 1 FROM config WHERE key = ?1) "
                   "AND NOT EXISTS (SELECT 1 FROM change_edit WHERE key = ?1)",
                   address) == 0)
      continue;
    context.apply_state.addresses_with_overlay.erase(address);
    context.apply_state.pending_changes.purged_configs.push_back({.address = std::move(address)});
  }
}

void purge_config(ApplyContext& context, std::uint64_t tombstone) {
  Database& db = context.db;
  std::string address;
  ChangeNumber change = 0;
  PurgeWatermark deletion{.release_id = tombstone};
  // The latest release stays, so that its id is not used again.
  if (RowCursor rows = db.query(
          "SELECT c.key, r.revision, r.time, r.change FROM release r CROSS JOIN config c ON c.number = r.config "
          "WHERE r.id = ?1 AND c.release = ?1 AND r.id < (SELECT max(id) FROM release) AND " CC_CAN_PURGE_CONFIG
          " AND NOT EXISTS (SELECT 1 FROM release WHERE config = c.number AND id <> ?1)",
          tombstone);
      rows.next()) {
    address = rows.get_string(0);
    deletion.revision = rows.get_uint(1);
    deletion.deleted_at = rows.get_timestamp(2);
    change = rows.get_uint(3);
  } else {
    return;
  }
  db.execute("DELETE FROM release WHERE id = ?", tombstone);
  purge_change_of_release(db, change, tombstone);
  db.execute("DELETE FROM config WHERE key = ?", address);
  db.execute("DELETE FROM imported WHERE key = ?", address);
  db.execute("DELETE FROM pipeline_mark WHERE key = ?", address);
  db.execute("DELETE FROM promotion WHERE key = ?1 OR source = ?1", address);  // its release numbers are used again
  db.execute("DELETE FROM overlay WHERE key = ?", address);
  advance_purge_watermark(db, deletion);
  context.apply_state.latest_releases.erase(address);
  context.apply_state.addresses_with_overlay.erase(address);
  context.apply_state.pending_changes.purged_configs.push_back(
      {.address = std::move(address), .revision = deletion.revision});
}

}  // namespace

void advance_purge_watermark(Database& database, const PurgeWatermark& watermark) {
  database.execute("UPDATE forgotten SET release = max(release, ?), revision = max(revision, ?), time = max(time, ?)",
                   watermark.release_id, watermark.revision, to_unix_ms(watermark.deleted_at));
}

PurgeWatermark read_purge_watermark(Database& database) {
  RowCursor rows = database.query("SELECT release, revision, time FROM forgotten");
  return rows.next() ? PurgeWatermark{rows.get_uint(0), rows.get_uint(1), rows.get_timestamp(2)} : PurgeWatermark{};
}

Result<> apply(ApplyContext& context, const log::PurgeHistory& op) {
  // Deletes only rows that the archive already had at the previous command: since then, every node knows this and reads
  // them from the archive.
  const std::uint64_t max_release_id = context.apply_state.archive_progress.max_purgeable_release_id();
  const std::uint64_t max_audit_id =
      std::min(context.apply_state.archive_progress.max_purgeable_audit_id(), op.max_audit_id());
  for (const std::uint64_t id : op.releases()) {
    if (id <= max_release_id) delete_release_unless_latest(context.db, id);
  }
  for (const std::uint64_t number : op.changes())
    purge_ended_change(context, number);
  for (const std::uint64_t id : op.tombstones()) {
    if (id <= max_release_id) purge_config(context, id);
  }
  if (op.has_outcome_ttl_ms()) {
    context.apply_state.idempotency_store.purge_older_than(context.db, context.options,
                                                           std::chrono::milliseconds(op.outcome_ttl_ms()));
  }
  context.apply_state.audit_quotas.delete_records_up_to(context.db, max_audit_id);

  for (const std::string& token : op.tokens())
    context.db.execute("DELETE FROM revoked_token WHERE id = ?", token);
  for (const std::string& key_id : op.access_keys())
    context.db.execute("DELETE FROM access_key WHERE id = ? AND (revoked = 1 OR expires IS NOT NULL)", key_id);
  if (op.access_keys_size() + op.tokens_size() > 0) context.apply_state.pending_changes.identity_changed = true;
  if (op.has_elapsed_ms()) {
    advance_cluster_clock(context.db, {.cluster_uptime = std::chrono::milliseconds(op.elapsed_ms()),
                                       .revision = context.apply_state.position.revision,
                                       .last_audit_id = context.apply_state.last_audit_id});
  }

  context.apply_state.archive_progress = ArchiveProgress{
      .enabled = op.archive_enabled(), .last_release_id = op.archived_release(), .last_audit_id = op.archived_audit()};
  context.db.execute("UPDATE archived SET used = ?, release = ?, audit = ?",
                     context.apply_state.archive_progress.enabled, context.apply_state.archive_progress.last_release_id,
                     context.apply_state.archive_progress.last_audit_id);
  return {};
}

}  // namespace cc::state
