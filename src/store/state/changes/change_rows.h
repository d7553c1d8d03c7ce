// Reads and writes rows of the tables change, change_edit and change_event.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/changes/change.h"
#include "store/state/sqlite/table_statements.h"
#include "store/state/tables/rule_columns.h"

namespace cc::state {

// JSON that cannot be parsed is read as an empty value, so that one row cannot break all lists. It is never served,
// because overlays have their own copy of the audiences.
struct ChangeColumnCodec {
  static void read(const RowCursor& cursor, int index, ChangeState& value);
  static void read(const RowCursor& cursor, int index, ChangeKind& value);
  static void read(const RowCursor& cursor, int index, ConfigAddress& value);
  static void read(const RowCursor& cursor, int index, Audience& value);
  static void read(const RowCursor& cursor, int index, std::optional<Audience>& value);
  static void read(const RowCursor& cursor, int index, std::optional<Stop>& value);
  static void read(const RowCursor& cursor, int index, std::optional<Evidence>& value);
  static std::string write(ChangeState value) { return std::string(to_string(value)); }
  static std::string write(ChangeKind value) { return std::string(to_string(value)); }
  static std::string write(const ConfigAddress& value) { return value.to_string(); }
  static std::string write(const Audience& value) { return value == Audience() ? "" : serialize(value); }
  template <class T>
  static std::string write(const std::optional<T>& value) {
    return value ? serialize(*value) : "";
  }
};

// Omits the edits and events. The table also has the derived column `active`.
inline constexpr auto kChangeTable = make_table<Change, 2>(
    "change", column("number", &Change::number), column("environment", &Change::environment),
    column("application", &Change::application), column<ChangeColumnCodec>("state", &Change::state),
    column<ChangeColumnCodec>("kind", &Change::kind), column("title", &Change::title),
    column("description", &Change::description), column("author", &Change::author), column("owner", &Change::owner),
    column("pipeline", &Change::pipeline), column("migration", &Change::migration),
    column("emergency", &Change::emergency_reason), column("created", &Change::created_at),
    column("revision", &Change::revision), column("state_revision", &Change::state_revision),
    column("updated", &Change::updated_at), column<LineListCodec>("authors", &Change::authors),
    column<LineListCodec>("deleted_sso_authors", &Change::deleted_sso_authors),
    column<LineListCodec>("reviewers", &Change::reviewers), column("sent_back", &Change::sent_back),
    column("publish_when_approved", &Change::publish_when_approved), column("publisher", &Change::publisher),
    column("publish_at", &Change::publish_at), column<LineListCodec>("supersedes", &Change::supersedes),
    column("start_revision", &Change::start_revision), column("name", &Change::name),
    column<ChangeColumnCodec>("audience", &Change::audience),
    column<ChangeColumnCodec>("pinned_audience", &Change::pinned_audience), column("precedence", &Change::precedence),
    column<StepsCodec>("steps", &Change::steps), column<LineListCodec>("tried_members", &Change::tried_members),
    column("step_due", &Change::step_due_at), column("problem", &Change::problem),
    column<ChangeColumnCodec>("evidence", &Change::evidence), column<ChangeColumnCodec>("stop", &Change::stop),
    column("report", &Change::encrypted_report), column("rolled_back_by", &Change::rolled_back_by),
    column("first_release", &Change::first_release_id), column("edit_count", &Change::edit_count));

// Omits `content` and `approvals_needed`. The table also has the columns `change` and `content`.
inline constexpr auto kEditTable = make_table<Edit, 2>(
    "change_edit", column<ChangeColumnCodec>("key", &Edit::address), column("remove", &Edit::remove),
    column("format", &Edit::format), column("secret", &Edit::secret), column("masked", &Edit::masked),
    column("size", &Edit::size_bytes), column("md5", &Edit::md5), column("sha256", &Edit::sha256),
    column("author", &Edit::author), column("source", &Edit::source), column("base_version", &Edit::base_release),
    column("base_revision", &Edit::base_revision), column("overwrites", &Edit::overwrites),
    column("version", &Edit::release_number), column("content_id", &Edit::content_id),
    column("draft", &Edit::draft_revision), column("rolled_back_from", &Edit::rolled_back_from),
    column("warnings", &Edit::warnings_json), column("declared_type", &Edit::declared_type),
    column("encrypted_data_key", &Edit::encrypted_data_key), column("flags", &Edit::consul_flags),
    column<LineListCodec>("approvals", &Edit::approvals));

// Omits `outdated`. The table also has the column `change`.
inline constexpr auto kEventTable = make_table<ChangeEvent, 1>(
    "change_event", column("id", &ChangeEvent::id), column("time", &ChangeEvent::time),
    column("user", &ChangeEvent::user), column("action", &ChangeEvent::action), column("text", &ChangeEvent::text),
    column("revision", &ChangeEvent::revision), column("key", &ChangeEvent::address),
    column("line", &ChangeEvent::line), column("current_line", &ChangeEvent::current_line),
    column("thread", &ChangeEvent::thread), column("quote", &ChangeEvent::quote),
    column("resolved_by", &ChangeEvent::resolved_by), column("masked", &ChangeEvent::masked),
    column("content_author", &ChangeEvent::content_author));

// These return changes with their rows of `change_edit`, but without contents and events.
std::optional<Change> find_change(Database& db, ChangeNumber number);
// Returns the changes that are open or in progress, by number.
std::vector<Change> load_active_changes(Database& db);
std::vector<Change> load_active_changes(Database& db, const std::string& environment, const std::string& application);
// Returns the changes that are baking, by number.
std::vector<Change> load_baking_changes(Database& db);
// Returns the application's changes in progress, by number.
std::vector<Change> load_changes_in_progress(Database& db, const std::string& environment,
                                             const std::string& application);

std::vector<Edit> load_edits(Database& db, ChangeNumber number);
// Sorts the changes by number, and loads their edits.
std::vector<Change> with_edits(Database& db, std::vector<Change> changes);
// Returns the content as stored, or nullopt if the change is published or its contents were purged.
std::optional<std::string> read_edit_content(Database& db, ChangeNumber number, const std::string& address);
// Sets ChangeEvent::outdated by the edits of `change`.
std::vector<ChangeEvent> load_events(Database& db, const Change& change);

// These write a row as it is, without checks, events or audit records. Handlers use transitions.h.
void write_change(Database& db, const Change& change);
void write_edit(Database& db, ChangeNumber number, const Edit& edit);  // Includes Edit::content.
// Writes only what changes after the content: base, release number, content ID, draft, author and approvals.
void update_edit(Database& db, ChangeNumber number, const Edit& edit);
// Adds the event if its ID is 0, and otherwise replaces it.
void write_event(Database& db, ChangeNumber number, ChangeEvent event);

// Deletes a change that has ended, with everything that belongs to it. Does nothing for other changes.
void purge_change(Database& db, ChangeNumber number);
// Call after deleting a release. Purges its change if that has no other release left.
void purge_change_of_release(Database& db, ChangeNumber number, std::uint64_t release_id);

}  // namespace cc::state
