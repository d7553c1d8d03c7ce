#include "store/state/apply/apply_state.h"

#include <algorithm>

#include "model/encrypted_content.h"
#include "store/state/restore/timeline.h"
#include "store/state/schemas/schema_rows.h"

namespace cc::state {

AppliedPosition read_applied_position(Database& database) {
  AppliedPosition position;
  RowCursor rows =
      database.query("SELECT applied, applied_crc, revision, cluster_id, version, running_hash FROM position");
  if (rows.next()) {
    position.applied_index = rows.get_uint(0);
    position.last_command_crc = static_cast<std::uint32_t>(rows.get_uint(1));
    position.revision = rows.get_uint(2);
    position.cluster_id = rows.get_string(3);
    position.command_version = static_cast<std::uint32_t>(rows.get_uint(4));
    position.running_hash = rows.get_uint(5);
  }
  return position;
}

void write_applied_position(Database& database, const AppliedPosition& position) {
  database.execute(
      "UPDATE position SET applied = ?, applied_crc = ?, revision = ?, cluster_id = ?, version = ?, running_hash = ?",
      position.applied_index, position.last_command_crc, position.revision, position.cluster_id,
      position.command_version, position.running_hash);
}

ArchiveProgress read_archive_progress(Database& database) {
  ArchiveProgress archived;
  if (RowCursor rows = database.query("SELECT used, release, audit FROM archived"); rows.next()) {
    archived.enabled = rows.get_bool(0);
    archived.last_release_id = rows.get_uint(1);
    archived.last_audit_id = rows.get_uint(2);
  }
  return archived;
}

ApplyState read_dry_run_apply_state(Database& database) {
  ApplyState apply_state;
  apply_state.position = read_applied_position(database);
  apply_state.pending_changes.revision = apply_state.position.revision;
  if (RowCursor rows = database.query("SELECT number, wrapped FROM keyring"); rows.next()) {
    apply_state.keyring_generation = rows.get_uint(0);
    apply_state.keyring_key_ids = extract_packed_key_ids(rows.get_string_view(1));
  }
  apply_state.schema_revision = read_latest_schema_revision(database);
  if (RowCursor rows = database.query("SELECT version, change, release FROM number_floor"); rows.next())
    apply_state.sequence_floors = {
        .release_number = rows.get_uint(0), .change_number = rows.get_uint(1), .release_id = rows.get_uint(2)};
  apply_state.addresses_with_overlay = database.query_column<std::set<std::string>>("SELECT key FROM overlay");
  return apply_state;
}

ApplyState read_apply_state(Database& database) {
  ApplyState apply_state = read_dry_run_apply_state(database);
  apply_state.timeline_id = read_timeline(database).id;
  apply_state.archive_progress = read_archive_progress(database);
  apply_state.last_change_number = database.query_uint("SELECT max(number) FROM change");
  apply_state.last_release_id =
      std::max(database.query_uint("SELECT max(id) FROM release"), apply_state.sequence_floors.release_id);
  apply_state.last_audit_id =
      std::max(database.query_uint("SELECT max(id) FROM audit"), database.query_uint("SELECT max(id) FROM attempt"));
  apply_state.audit_quotas.load(database);
  apply_state.idempotency_store.load(database);
  return apply_state;
}

}  // namespace cc::state
