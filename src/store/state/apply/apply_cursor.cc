#include "store/state/apply/apply_cursor.h"

#include <algorithm>

#include "store/state/schemas/schema_rows.h"
#include "store/state/sqlite/timeline.h"

namespace cc::state {
namespace {

template <std::size_t N, std::size_t M>
RowNumbers read_row_numbers(Database& database, const char (&first)[N], const char (&last)[M]) {
  RowNumbers numbers;
  if (Rows rows = database.query(first); rows.next()) numbers.first = rows.number(0);
  if (Rows rows = database.query(last); rows.next()) numbers.last = rows.number(0);
  return numbers;
}

}  // namespace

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
  cursor.keyring = database.number("SELECT number FROM keyring");
  cursor.schemas = newest_schema_revision(database);
  cursor.change_rules = read_change_rules(database);
  if (Rows rows = database.query("SELECT version, change_request, release FROM number_floor"); rows.next())
    cursor.floors = {.version = rows.number(0), .change_request = rows.number(1), .release = rows.number(2)};
  for (Rows rows = database.query("SELECT key FROM gray_history"); rows.next();)
    cursor.gray.insert(rows.text(0));
  return cursor;
}

void read_attempt_rows(Database& database, ApplyCursor& cursor) {
  cursor.accesses_audited = {};
  cursor.attempts_audited = {};
  Rows rows =
      database.query("SELECT is_access, actor, min(number), max(number) FROM attempt GROUP BY is_access, actor");
  while (rows.next()) {
    AttemptRows& kind = rows.number(0) != 0 ? cursor.accesses_audited : cursor.attempts_audited;
    const RowNumbers numbers{.first = rows.number(2), .last = rows.number(3)};
    kind.by_actor.emplace(rows.text(1), numbers);
    kind.count += numbers.count();
  }
}

ApplyCursor read_cursor(Database& database) {
  ApplyCursor cursor = read_cursor_for_checks(database);
  cursor.timeline = read_timeline(database).id;
  cursor.archived = read_archive_progress(database);
  cursor.last_release = std::max(database.number("SELECT max(id) FROM release"), cursor.floors.release);
  cursor.last_audit = database.number(
      "SELECT id FROM audit UNION ALL SELECT id FROM attempt UNION ALL SELECT id FROM stranger_attempt ORDER BY id "
      "DESC LIMIT 1");
  cursor.changes_audited = read_row_numbers(database, "SELECT number FROM audit ORDER BY id LIMIT 1",
                                            "SELECT number FROM audit ORDER BY id DESC LIMIT 1");
  read_attempt_rows(database, cursor);
  cursor.anonymous_audited = read_row_numbers(database, "SELECT number FROM stranger_attempt ORDER BY id LIMIT 1",
                                              "SELECT number FROM stranger_attempt ORDER BY id DESC LIMIT 1");
  cursor.idempotency_keys.read(database);
  return cursor;
}

}  // namespace cc::state
