#include "store/state/changes/change_rows.h"

#include <algorithm>
#include <utility>

namespace cc::state {
namespace {

constexpr int kMaxEventsPerChange = 2000;

void delete_change_details(Database& db, ChangeNumber number) {
  db.execute("DELETE FROM change_edit WHERE change = ?", number);
  db.execute("DELETE FROM change_event WHERE change = ?", number);
}

}  // namespace

void ChangeColumnCodec::read(const RowCursor& cursor, int index, ChangeState& value) {
  value = parse_change_state(cursor.get_string_view(index)).value_or(ChangeState::closed);
}

void ChangeColumnCodec::read(const RowCursor& cursor, int index, ChangeKind& value) {
  value = parse_change_kind(cursor.get_string_view(index)).value_or(ChangeKind::publish);
}

void ChangeColumnCodec::read(const RowCursor& cursor, int index, ConfigAddress& value) {
  value = ConfigAddress::from_parts(split_config_address(cursor.get_string_view(index)));
}

void ChangeColumnCodec::read(const RowCursor& cursor, int index, Audience& value) {
  const std::string_view text = cursor.get_string_view(index);
  value = text.empty() ? Audience() : parse_audience(text).value_or(Audience());
}

void ChangeColumnCodec::read(const RowCursor& cursor, int index, std::optional<Audience>& value) {
  value.reset();
  if (!cursor.get_string_view(index).empty()) read(cursor, index, value.emplace());
}

void ChangeColumnCodec::read(const RowCursor& cursor, int index, std::optional<Stop>& value) {
  const std::string_view text = cursor.get_string_view(index);
  value = text.empty() ? std::nullopt : std::optional(parse_stop(text).value_or(Stop()));
}

void ChangeColumnCodec::read(const RowCursor& cursor, int index, std::optional<Evidence>& value) {
  const std::string_view text = cursor.get_string_view(index);
  value = text.empty() ? std::nullopt : std::optional(parse_evidence(text).value_or(Evidence()));
}

std::vector<Change> with_edits(Database& db, std::vector<Change> changes) {
  std::ranges::sort(changes, {}, &Change::number);
  for (Change& change : changes)
    change.edits = load_edits(db, change.number);
  return changes;
}

std::optional<Change> find_change(Database& db, ChangeNumber number) {
  std::optional<Change> change = find_row<kChangeTable, "WHERE number = ?">(db, number);
  if (change) change->edits = load_edits(db, number);
  return change;
}

std::vector<Change> load_active_changes(Database& db) {
  return with_edits(db, load_rows<kChangeTable, "INDEXED BY change_active WHERE active">(db));
}

std::vector<Change> load_active_changes(Database& db, const std::string& environment, const std::string& application) {
  return with_edits(
      db, load_rows<kChangeTable, "INDEXED BY change_active WHERE active AND environment = ? AND application = ?">(
              db, environment, application));
}

std::vector<Change> load_baking_changes(Database& db) {
  return with_edits(
      db, load_rows<kChangeTable, "INDEXED BY change_baking WHERE step_due <> 0 AND state = 'published'">(db));
}

std::vector<Change> load_changes_in_progress(Database& db, const std::string& environment,
                                             const std::string& application) {
  return with_edits(
      db,
      load_rows<kChangeTable,
                "INDEXED BY change_active WHERE active AND environment = ? AND application = ? AND state <> 'open'">(
          db, environment, application));
}

std::vector<Edit> load_edits(Database& db, ChangeNumber number) {
  std::vector<Edit> edits = load_rows<kEditTable, "WHERE change = ?">(db, number);
  std::ranges::sort(edits, {}, &Edit::address);
  return edits;
}

std::optional<std::string> read_edit_content(Database& db, ChangeNumber number, const std::string& address) {
  RowCursor rows = db.query("SELECT content FROM change_edit WHERE change = ? AND key = ?", number, address);
  return rows.next() && !rows.is_null(0) ? std::optional(rows.get_string(0)) : std::nullopt;
}

std::vector<ChangeEvent> load_events(Database& db, const Change& change) {
  std::vector<ChangeEvent> events = load_rows<kEventTable, "WHERE change = ? ORDER BY id">(db, change.number);
  for (ChangeEvent& event : events) {
    if (event.thread != 0 || event.address.empty()) continue;
    event.outdated = change.find_edit(ConfigAddress::from_parts(split_config_address(event.address))) == nullptr ||
                     (event.line != 0 && event.current_line == 0);
  }
  return events;
}

void write_change(Database& db, const Change& change) {
  put_row<kChangeTable, "active">(db, change, !has_ended(change.state));
}

void write_edit(Database& db, ChangeNumber number, const Edit& edit) {
  put_row<kEditTable, "change", "content">(db, edit, number, Blob{edit.content});
}

void update_edit(Database& db, ChangeNumber number, const Edit& edit) {
  db.execute(
      "UPDATE change_edit SET base_version = ?, base_revision = ?, version = ?, content_id = ?, draft = ?, author = ?, "
      "approvals = ? WHERE change = ? AND key = ?",
      edit.base_release, edit.base_revision, edit.release_number, edit.content_id, edit.draft_revision, edit.author,
      LineListCodec::write(edit.approvals), number, edit.address.to_string());
}

void write_event(Database& db, ChangeNumber number, ChangeEvent event) {
  if (event.id == 0) {
    std::int64_t count = 0;
    if (RowCursor rows = db.query("SELECT count(*), max(id) FROM change_event WHERE change = ?", number); rows.next()) {
      count = rows.get_int(0);
      event.id = static_cast<std::uint32_t>(rows.get_uint(1)) + 1;
    }
    // A full timeline must not prevent a review or a stop, so it loses its oldest event, except the first and comments.
    if (count >= kMaxEventsPerChange) {
      db.execute(
          "DELETE FROM change_event WHERE change = ?1 AND id = "
          "(SELECT min(id) FROM change_event WHERE change = ?1 AND id > 1 AND action <> 'comment')",
          number);
    }
  }
  put_row<kEventTable, "change">(db, event, number);
}

// Both keep the change with the highest number, from which a restarted node continues counting.
void purge_change(Database& db, ChangeNumber number) {
  if (db.execute("DELETE FROM change WHERE number = ? AND NOT active AND number < (SELECT max(number) FROM change)",
                 number) != 0)
    delete_change_details(db, number);
}

void purge_change_of_release(Database& db, ChangeNumber number, std::uint64_t release_id) {
  // The releases of a change have consecutive IDs, so checking both neighbors is enough.
  const int purged = db.execute(
      "DELETE FROM change WHERE number = ?2 AND number < (SELECT max(number) FROM change) "
      "AND ?2 IS NOT (SELECT change FROM release WHERE id < ?1 ORDER BY id DESC LIMIT 1) "
      "AND ?2 IS NOT (SELECT change FROM release WHERE id > ?1 ORDER BY id LIMIT 1)",
      release_id, number);
  // Most changes were published at once, and have nothing else.
  if (purged != 0 && db.has_row("SELECT 1 FROM change_event WHERE change = ?", number))
    delete_change_details(db, number);
}

}  // namespace cc::state
