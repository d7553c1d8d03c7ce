#include "store/state/apply/imported_rows.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "model/migration.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

constexpr char kByMigratedName = 'm';

Wall time_of_latest(Database& db, const std::optional<LatestRelease>& latest) {
  if (!latest) return {};
  Rows rows = db.query("SELECT time FROM release WHERE id = ?", latest->id);
  return rows.next() ? rows.time(0) : Wall{};
}

void store_earlier_release(ApplyContext& context, const Release& current, const log::PublishConfigs::One& one,
                           Wall time) {
  Release release;
  release.key = current.key;
  release.key_text = current.key_text;
  release.secret = current.secret;
  release.declared_type = current.declared_type;
  release.format = parse_format(one.format()).value_or(Format::text);
  release.content = one.content();
  release.md5 = one.md5();
  release.sha256 = one.sha256();
  release.encrypted_data_key = one.encrypted_data_key();
  release.comment = one.origin().comment();
  store_release(context, find_latest_release(context, release.key_text), release, {}, {one.origin().author(), time});
  context.outcome.set_earlier_releases(context.outcome.earlier_releases() + 1);
}

}  // namespace

Result<> plan_imported_history(ApplyContext& context, const log::PublishConfigs::One& one, PlannedRelease& planned) {
  for (const log::PublishConfigs::One& each : one.earlier())
    TRYV(check_sealed(context, planned.release.key_text, each.content(), planned.release.secret));
  if (!one.origin().comment().empty()) planned.release.comment = one.origin().comment();
  if (one.has_origin()) planned.imported = &one;
  return {};
}

void store_imported_history(ApplyContext& context, PlannedRelease& planned) {
  // A rollback needs no steps. So a content that would need them must not enter the history.
  if (planned.imported == nullptr || planned.unchanged || planned.rolls_out || planned.at_once == "same_content")
    return;
  const Wall known = time_of_latest(context.db, planned.before);
  Wall time = known;
  const auto advance_to = [&](Wall wanted) { time = std::min(std::max(time, wanted), context.now()); };
  for (const log::PublishConfigs::One& each : planned.imported->earlier()) {
    if (wall(each.origin().time_ms()) <= known) continue;
    advance_to(wall(each.origin().time_ms()));
    store_earlier_release(context, planned.release, each, time);
  }
  const log::PublishConfigs::One::Origin& origin = planned.imported->origin();
  if (origin.author().empty()) return;
  // After a rollback, Apollo serves an old release again, since an unknown time.
  const Wall given = wall(origin.time_ms());
  advance_to(given <= known || given < time ? context.now() : given);
  planned.by = Authorship{origin.author(), time};
}

void note_imported(ApplyContext& context, const std::string& key, const std::string& source) {
  const auto current = find_latest_release(context, key);
  if (!published(current)) {
    context.db.run("DELETE FROM imported WHERE key = ?", key);
    return;
  }
  std::string known = source;
  // An export does not name its part of the product.
  if (Rows rows = context.db.query("SELECT source FROM imported WHERE key = ?", key);
      rows.next() && (source == kUnknownSource || source == product_of_source(rows.view(0))))
    known = rows.text(0);
  context.db.run("REPLACE INTO imported VALUES (?, ?, ?, ?)", key, current->revision, current->sha256, known);
}

Result<> apply(ApplyContext& context, const log::PutImportMarks& what) {
  context.set_action(AuditAction::import_mark, "");
  int changed = 0;
  for (const log::PutImportMarks::Mark& mark : what.marks()) {
    changed +=
        mark.value().empty()
            ? context.db.run("DELETE FROM import_mark WHERE name = ?", mark.name())
            : context.db.run(
                  "INSERT INTO import_mark VALUES (?1, ?2) ON CONFLICT DO UPDATE SET value = ?2 WHERE value <> ?2",
                  mark.name(), mark.value());
  }
  if (changed == 0) {
    context.audit_unchanged();
  } else {
    context.audit_change("", json_text({{"marks", changed}}));
  }
  return {};
}

Result<Page<MigratedConfig>> Queries::migrated_configs(const std::string& prefix, const PageRequest& page,
                                                       const Visible& visible) const {
  TRY(const std::string after, decode_cursor(page, kByMigratedName));
  return query([&](Database& db) -> Result<Page<MigratedConfig>> {
    Page<MigratedConfig> found;
    Rows rows = db.query(
        "SELECT i.key, i.source, r.revision <> i.revision, c.deleted FROM imported i CROSS JOIN config c ON c.key = "
        "i.key CROSS JOIN release r ON r.id = c.release WHERE i.key > ? ORDER BY i.key",
        std::max(prefix, after));
    while (rows.next() && rows.view(0).starts_with(prefix)) {
      if (visible && !visible(ConfigKey::of(parts_of(rows.view(0))))) continue;
      MigratedConfig one{
          .key = rows.text(0), .source = rows.text(1), .changed_here = rows.flag(2), .deleted = rows.flag(3)};
      if (!add_to_page(found, page.limit, kByMigratedName, std::move(one), [](const auto& last) { return last.key; }))
        break;
    }
    return found;
  });
}

Result<Page<ImportMark>> Queries::import_marks(const std::string& prefix, const PageRequest& page) const {
  TRY(const std::string after, decode_cursor(page, kByMigratedName));
  return query([&](Database& db) -> Result<Page<ImportMark>> {
    Page<ImportMark> found;
    Rows rows = db.query("SELECT name, value FROM import_mark WHERE name >= ? AND name <> ? ORDER BY name",
                         std::max(prefix, after), after);
    while (rows.next() && rows.view(0).starts_with(prefix)) {
      ImportMark one{.name = rows.text(0), .value = rows.text(1)};
      if (!add_to_page(found, page.limit, kByMigratedName, std::move(one), [](const auto& last) { return last.name; }))
        break;
    }
    return found;
  });
}

}  // namespace cc::state
