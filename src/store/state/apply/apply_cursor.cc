#include "store/state/apply/apply_cursor.h"

#include <algorithm>

#include "model/encrypted_content.h"
#include "store/state/schemas/schema_rows.h"
#include "store/state/restore/timeline.h"

namespace cc::state {

Position read_position(Database& database) {
  Position position;
  Rows rows = database.query("SELECT applied, applied_crc, revision, cluster_id, version, running_hash FROM position");
  if (rows.next()) {
    position.applied_index = rows.get_uint(0);
    position.applied_crc = static_cast<std::uint32_t>(rows.get_uint(1));
    position.revision = rows.get_uint(2);
    position.cluster_id = rows.get_string(3);
    position.command_version = static_cast<std::uint32_t>(rows.get_uint(4));
    position.running_hash = rows.get_uint(5);
  }
  return position;
}

void write_position(Database& database, const Position& position) {
  database.execute(
      "UPDATE position SET applied = ?, applied_crc = ?, revision = ?, cluster_id = ?, version = ?, running_hash = ?",
      position.applied_index, position.applied_crc, position.revision, position.cluster_id, position.command_version,
      position.running_hash);
}

ArchiveProgress read_archive_progress(Database& database) {
  ArchiveProgress archived;
  if (Rows rows = database.query("SELECT used, release, audit FROM archived"); rows.next()) {
    archived.enabled = rows.get_bool(0);
    archived.release_id = rows.get_uint(1);
    archived.audit_id = rows.get_uint(2);
  }
  return archived;
}

ApplyCursor read_dry_run_cursor(Database& database) {
  ApplyCursor cursor;
  cursor.position = read_position(database);
  cursor.changes.revision = cursor.position.revision;
  if (Rows rows = database.query("SELECT number, wrapped FROM keyring"); rows.next()) {
    cursor.keyring_generation = rows.get_uint(0);
    cursor.key_ids = keyring_key_ids(rows.get_view(1));
  }
  cursor.schema_revision = latest_schema_revision(database);
  if (Rows rows = database.query("SELECT version, change_request, release FROM number_floor"); rows.next())
    cursor.floors = {.release_number = rows.get_uint(0), .change_request = rows.get_uint(1), .release_id = rows.get_uint(2)};
  for (Rows rows = database.query("SELECT key FROM gray_history"); rows.next();)
    cursor.gray_addresses.insert(rows.get_string(0));
  return cursor;
}

ApplyCursor read_cursor(Database& database) {
  ApplyCursor cursor = read_dry_run_cursor(database);
  cursor.timeline = read_timeline(database).id;
  cursor.archived = read_archive_progress(database);
  cursor.last_release_id = std::max(database.query_uint("SELECT max(id) FROM release"), cursor.floors.release_id);
  cursor.last_audit_id =
      std::max(database.query_uint("SELECT max(id) FROM audit"), database.query_uint("SELECT max(id) FROM attempt"));
  cursor.audit_quotas.load(database);
  cursor.idempotency_keys.load(database);
  return cursor;
}

}  // namespace cc::state
