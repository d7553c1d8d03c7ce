#include "store/state/apply/apply_cursor.h"

#include <algorithm>

#include "model/sealed.h"
#include "store/state/schemas/schema_rows.h"
#include "store/state/sqlite/timeline.h"

namespace cc::state {

Position read_position(Database& database) {
  Position position;
  Rows rows = database.query("SELECT applied, applied_crc, revision, cluster_id, version, running_hash FROM position");
  if (rows.next()) {
    position.applied = rows.number(0);
    position.applied_crc = static_cast<std::uint32_t>(rows.number(1));
    position.revision = rows.number(2);
    position.cluster_id = rows.text(3);
    position.version = static_cast<std::uint32_t>(rows.number(4));
    position.running_hash = rows.number(5);
  }
  return position;
}

void write_position(Database& database, const Position& position) {
  database.run(
      "UPDATE position SET applied = ?, applied_crc = ?, revision = ?, cluster_id = ?, version = ?, running_hash = ?",
      position.applied, position.applied_crc, position.revision, position.cluster_id, position.version,
      position.running_hash);
}

ArchiveProgress read_archive_progress(Database& database) {
  ArchiveProgress archived;
  if (Rows rows = database.query("SELECT used, release, audit FROM archived"); rows.next()) {
    archived.used = rows.flag(0);
    archived.release = rows.number(1);
    archived.audit = rows.number(2);
  }
  return archived;
}

ApplyCursor read_cursor_for_checks(Database& database) {
  ApplyCursor cursor;
  cursor.position = read_position(database);
  cursor.changes.revision = cursor.position.revision;
  if (Rows rows = database.query("SELECT number, wrapped FROM keyring"); rows.next()) {
    cursor.keyring = rows.number(0);
    cursor.key_ids = key_ids_in(rows.view(1));
  }
  cursor.schemas = newest_schema_revision(database);
  if (Rows rows = database.query("SELECT version, change_request, release FROM number_floor"); rows.next())
    cursor.floors = {.version = rows.number(0), .change_request = rows.number(1), .release = rows.number(2)};
  for (Rows rows = database.query("SELECT key FROM gray_history"); rows.next();)
    cursor.gray.insert(rows.text(0));
  return cursor;
}

ApplyCursor read_cursor(Database& database) {
  ApplyCursor cursor = read_cursor_for_checks(database);
  cursor.timeline = read_timeline(database).id;
  cursor.archived = read_archive_progress(database);
  cursor.last_release = std::max(database.number("SELECT max(id) FROM release"), cursor.floors.release);
  cursor.last_audit =
      std::max(database.number("SELECT max(id) FROM audit"), database.number("SELECT max(id) FROM attempt"));
  cursor.audit_shares.read(database);
  cursor.idempotency_keys.read(database);
  return cursor;
}

}  // namespace cc::state
