#include "store/state/apply/imported_history.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "model/migration.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/source_time_mark.h"
#include "store/state/command_version.h"
#include "store/state/queries/address_scanner.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

constexpr char kMigrationCursor = 'm';

Timestamp latest_release_time(Database& db, const std::optional<LatestRelease>& latest) {
  if (!latest) return {};
  RowCursor rows = db.query("SELECT time FROM release WHERE id = ?", latest->release_id);
  return rows.next() ? rows.get_timestamp(0) : Timestamp{};
}

// Returns the release that first had the content to which a rollback has returned, if the history has it.
std::optional<ReleaseNumber> find_rollback_target(ApplyContext& context, const Release& release) {
  const auto latest = find_latest_release(context, release.address_text);
  if (!latest) return std::nullopt;
  RowCursor rows = context.db.query(
      "SELECT coalesce(rolled_back_from, version) FROM release WHERE config = ? AND sha256 = ? AND NOT deleted "
      "ORDER BY version DESC LIMIT 1",
      latest->config_id, release.sha256);
  return rows.next() ? std::optional<ReleaseNumber>(rows.get_uint(0)) : std::nullopt;
}

void store_history_release(ApplyContext& context, const Release& current, const log::PublishConfigs::Item& item,
                           Timestamp time) {
  Release release = make_empty_release(current.address);
  release.is_secret = current.is_secret;
  release.declared_type = current.declared_type;
  release.format = parse_format(item.format()).value_or(ConfigFormat::text);
  release.content = item.content();
  release.md5 = item.md5();
  release.sha256 = item.sha256();
  release.encrypted_data_key = item.encrypted_data_key();
  release.comment = item.origin().comment();
  release.deleted = item.origin().is_deletion();
  if (item.origin().is_rollback()) release.rolled_back_from = find_rollback_target(context, release);
  const auto latest = find_latest_release(context, release.address_text);
  if (release.deleted && !is_published(latest)) return;
  write_release_rows(context, latest, release, {}, {item.origin().author(), time});
  context.outcome.set_imported_releases(context.outcome.imported_releases() + 1);
}

void record_source_time(ApplyContext& context, const PlannedRelease& planned, std::int64_t time_ms) {
  const std::string& address = planned.release.address_text;
  if (planned.before)
    context.db.execute("DELETE FROM import_mark WHERE name = ?",
                       source_time_mark_name(address, planned.before->revision));
  context.db.execute("REPLACE INTO import_mark VALUES (?, ?)",
                     source_time_mark_name(address, context.get_or_assign_revision()), std::to_string(time_ms));
}

}  // namespace

Result<> plan_imported_history(ApplyContext& context, const log::PublishConfigs::Item& item,
                               PlannedRelease& planned_release) {
  for (const log::PublishConfigs::Item& entry : item.history()) {
    if (entry.origin().is_deletion()) continue;
    TRYV(check_content_encryption(context, planned_release.release.address_text, entry.content(),
                                  planned_release.release.is_secret));
  }
  if (!item.origin().comment().empty()) planned_release.release.comment = item.origin().comment();
  if (item.has_origin()) planned_release.imported = &item;
  return {};
}

void store_imported_history(ApplyContext& context, PlannedRelease& planned_release) {
  if (planned_release.imported == nullptr || planned_release.unchanged ||
      planned_release.immediate_reason == "same_content")
    return;
  const Timestamp known = latest_release_time(context.db, planned_release.before);
  Timestamp time = known;
  const auto advance_to = [&](Timestamp target) { time = std::min(std::max(time, target), context.now()); };
  for (const log::PublishConfigs::Item& entry : planned_release.imported->history()) {
    if (from_unix_ms(entry.origin().time_ms()) <= known) continue;
    advance_to(from_unix_ms(entry.origin().time_ms()));
    store_history_release(context, planned_release.release, entry, time);
  }
  const log::PublishConfigs::Item::Origin& origin = planned_release.imported->origin();
  if (origin.author().empty()) return;
  if (origin.is_rollback())
    planned_release.release.rolled_back_from = find_rollback_target(context, planned_release.release);
  // The old server may not know since when it has served the release.
  const Timestamp origin_time = from_unix_ms(origin.time_ms());
  advance_to(origin_time <= known || origin_time < time ? context.now() : origin_time);
  planned_release.authorship = Authorship{origin.author(), time};
  if (origin_time > time && context.supports_command_version(kCommandVersion21))
    record_source_time(context, planned_release, origin.time_ms());
}

void record_import(ApplyContext& context, const std::string& address, const std::string& source) {
  const auto current = find_latest_release(context, address);
  if (!is_published(current)) {
    context.db.execute("DELETE FROM imported WHERE key = ?", address);
    return;
  }
  std::string known = source;
  // An export does not name its part of the product.
  if (RowCursor rows = context.db.query("SELECT source FROM imported WHERE key = ?", address);
      rows.next() && migration_source_part(source).empty() && is_same_migration_source(source, rows.get_string_view(0)))
    known = rows.get_string(0);
  context.db.execute("REPLACE INTO imported VALUES (?, ?, ?, ?)", address, current->revision, current->sha256, known);
}

Result<> apply(ApplyContext& context, const log::PutImportMarks& op) {
  context.set_audit_action(AuditAction::import_mark, "");
  int changed = 0;
  for (const log::PutImportMarks::Mark& mark : op.marks()) {
    changed +=
        mark.value().empty()
            ? context.db.execute("DELETE FROM import_mark WHERE name = ?", mark.name())
            : context.db.execute(
                  "INSERT INTO import_mark VALUES (?1, ?2) ON CONFLICT DO UPDATE SET value = ?2 WHERE value <> ?2",
                  mark.name(), mark.value());
  }
  if (changed == 0) return context.accept_as_no_op();
  context.audit_change("", to_json_string({{"marks", changed}}));
  return {};
}

Result<Page<MigratedConfig>> Queries::list_migrated_configs(const std::string& address_prefix, const PageRequest& page,
                                                            const VisibilityFilter& visibility_filter) const {
  TRY(const std::string after, decode_cursor(page, kMigrationCursor));
  return query([&](Database& db) -> Result<Page<MigratedConfig>> {
    Page<MigratedConfig> found;
    RowCursor rows = db.query(
        "SELECT i.key, i.source, r.revision <> i.revision, c.deleted FROM imported i CROSS JOIN config c ON c.key = "
        "i.key CROSS JOIN release r ON r.id = c.release WHERE i.key > ? ORDER BY i.key",
        std::max(address_prefix, after));
    while (rows.next() && rows.get_string_view(0).starts_with(address_prefix)) {
      if (!is_visible(visibility_filter, rows.get_string_view(0))) continue;
      MigratedConfig item{.address = rows.get_string(0),
                          .source = rows.get_string(1),
                          .modified_locally = rows.get_bool(2),
                          .deleted = rows.get_bool(3)};
      if (!try_add_to_page(found, page.limit, kMigrationCursor, std::move(item),
                           [](const auto& last) { return last.address; }))
        break;
    }
    return found;
  });
}

Result<Page<ImportCheckpoint>> Queries::list_import_marks(const std::string& name_prefix,
                                                          const PageRequest& page) const {
  TRY(const std::string after, decode_cursor(page, kMigrationCursor));
  return query([&](Database& db) -> Result<Page<ImportCheckpoint>> {
    Page<ImportCheckpoint> found;
    RowCursor rows = db.query("SELECT name, value FROM import_mark WHERE name >= ? AND name <> ? ORDER BY name",
                              std::max(name_prefix, after), after);
    while (rows.next() && rows.get_string_view(0).starts_with(name_prefix)) {
      ImportCheckpoint item{.name = rows.get_string(0), .value = rows.get_string(1)};
      if (!try_add_to_page(found, page.limit, kMigrationCursor, std::move(item),
                           [](const auto& last) { return last.name; }))
        break;
    }
    return found;
  });
}

}  // namespace cc::state
