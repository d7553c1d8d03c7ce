#include "store/state/gray/gray_periods.h"

#include <algorithm>
#include <memory>
#include <vector>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/crypto/crypto.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/apply_cursor.h"
#include "store/state/feed/archive_progress.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

constexpr auto kGrayPeriodTable = table_of<GrayPeriod>(
    "gray_period", column("key", &GrayPeriod::key), column("name", &GrayPeriod::name),
    column("revision", &GrayPeriod::revision), column("time", &GrayPeriod::time), column("begun", &GrayPeriod::begun),
    column("content", &GrayPeriod::content), column<GrayCodec>("rule", &GrayPeriod::rule),
    column("ended", &GrayPeriod::ended), column("ended_time", &GrayPeriod::ended_time),
    column("ended_how", &GrayPeriod::ended_how), column("ended_by", &GrayPeriod::ended_by));

void end_gray_period(ApplyContext& context, const GrayRelease& gray, AuditAction how) {
  context.db.run(
      "UPDATE gray_period SET ended = ?, ended_time = ?, ended_how = ?, ended_by = ? WHERE key = ? AND ended = 0 "
      "AND name = ?",
      context.revision(), milliseconds(context.now()), std::string(to_string(how)), context.command.actor(), gray.key,
      gray.name);
}

// As many contents as releases are kept, so that a config whose gray releases are never promoted has a limit too.
void limit_gray_contents(ApplyContext& context, const std::string& key) {
  Revision oldest = 0;
  if (Rows rows = context.db.query("SELECT revision FROM gray_content WHERE key = ? ORDER BY revision DESC "
                                   "LIMIT 1 OFFSET ?",
                                   key, context.options.keep_versions);
      rows.next())
    oldest = rows.number(0);
  if (oldest != 0) forget_gray_periods(context.db, key, oldest + 1);
}

// Selects the columns that gray_contents_of() reads. The last period of a content says how it has ended.
#define CC_GRAY_CONTENT_INFO                                                                                          \
  "SELECT g.key, g.name, g.revision, g.base_version, g.time, g.author, g.comment, (SELECT ended_how FROM "            \
  "gray_period p WHERE p.key = g.key AND p.content = g.revision ORDER BY p.revision DESC LIMIT 1) FROM gray_content " \
  "g "

std::vector<GrayContentInfo> gray_contents_of(Rows rows) {
  std::vector<GrayContentInfo> found;
  while (rows.next()) {
    const std::string_view end = rows.view(7);
    found.push_back({.key = rows.text(0),
                     .name = rows.text(1),
                     .revision = rows.number(2),
                     .base_version = rows.number(3),
                     .time = rows.time(4),
                     .author = rows.text(5),
                     .comment = rows.text(6),
                     .status = end.empty()                        ? "running"
                               : end == AuditAction::gray_promote ? "promoted"
                               : end == AuditAction::gray_abandon ? "abandoned"
                                                                  : "replaced"});
  }
  return found;
}

}  // namespace

void note_gray_period(ApplyContext& context, const GrayRelease& gray) {
  const auto last =
      find_row<kGrayPeriodTable, "WHERE key = ? AND ended = 0 AND name = ?">(context.db, gray.key, gray.name);
  const bool has_new_content = !last || last->content != gray.content_revision;
  if (!has_new_content && last->rule == gray.rule) return;
  end_gray_period(context, gray, AuditAction::gray_change);
  put_row<kGrayPeriodTable>(context.db, GrayPeriod{.key = gray.key,
                                                   .name = gray.name,
                                                   .revision = context.revision(),
                                                   .time = context.now(),
                                                   .begun = gray.begun,
                                                   .content = gray.content_revision,
                                                   .rule = gray.rule});
  if (!has_new_content) return;
  context.db.run(
      "REPLACE INTO gray_content SELECT key, content_revision, name, base_version, format, secret, md5, sha256, "
      "author, comment, ?, change_request, size, source, content FROM gray_release WHERE key = ? AND name = ?",
      milliseconds(context.now()), gray.key, gray.name);
  limit_gray_contents(context, gray.key);
}

void delete_gray_release(ApplyContext& context, const GrayRelease& gray, GrayEnd end) {
  context.db.run("DELETE FROM gray_release WHERE key = ? AND name = ?", gray.key, gray.name);
  end_gray_period(context, gray, end == GrayEnd::promoted ? AuditAction::gray_promote : AuditAction::gray_abandon);
}

ReleasePtr find_gray_content(Database& db, const std::string& key, Revision revision) {
  Rows rows = db.query(
      "SELECT name, base_version, format, secret, md5, sha256, author, comment, time, change_request, content, source "
      "FROM gray_content WHERE key = ? AND revision = ?",
      key, revision);
  if (!rows.next()) return nullptr;
  auto release = std::make_shared<Release>();
  release->key = ConfigKey::of(parts_of(key));
  release->key_text = key;
  release->revision = revision;
  release->etag = fmt::format("\"{}\"", revision);
  release->gray_name = rows.text(0);
  release->version = rows.number(1);
  release->format = parse_format(rows.view(2)).value_or(Format::text);
  release->secret = rows.flag(3);
  release->md5 = rows.text(4);
  release->sha256 = rows.text(5);
  release->author = rows.text(6);
  release->comment = rows.text(7);
  release->time = rows.time(8);
  release->change_request = rows.number(9);
  release->content = rows.view(10);
  release->source = rows.text(11);
  release->size = release->content.size();
  if (sha256_hex(release->content.unguarded()) != release->sha256) {
    throw SQLite::Exception(
        fmt::format("the content of the gray release {} of {} is not what was given", release->gray_name, key),
        SQLITE_CORRUPT);
  }
  return release;
}

std::vector<GrayContentInfo> gray_contents_around(Database& db, const std::string& key, Revision revision) {
  auto found = gray_contents_of(db.query(CC_GRAY_CONTENT_INFO
                                         "WHERE g.key = ?1 AND g.revision IN (SELECT ?2 UNION SELECT content FROM "
                                         "gray_period WHERE key = ?1 AND ended = ?2)",
                                         key, revision));
  // A new rule ends a period, too.
  std::erase_if(found,
                [&](const GrayContentInfo& each) { return each.revision != revision && each.status == "running"; });
  return found;
}

void forget_gray_periods(Database& db, const std::string& key, Revision before) {
  if (!db.query("SELECT 1 FROM gray_period WHERE key = ? AND ended BETWEEN 1 AND ?", key, before - 1).next()) return;
  if (const ArchiveProgress archived = read_archive_progress(db); archived.used) {
    // Without such a record, the archive has all but the present command.
    Rows missing =
        db.query("SELECT revision FROM audit WHERE id > ? AND revision <> 0 ORDER BY id LIMIT 1", archived.audit);
    if (missing.next()) before = std::min(before, missing.number(0));
  }
  db.run("DELETE FROM gray_period WHERE key = ? AND ended BETWEEN 1 AND ?", key, before - 1);
  db.run("DELETE FROM gray_content WHERE key = ?1 AND revision NOT IN (SELECT content FROM gray_period WHERE key = ?1)",
         key);
}

Result<std::vector<GrayPeriod>> Queries::gray_periods(const std::string& key) const {
  return query([&](Database& db) -> Result<std::vector<GrayPeriod>> {
    return all_rows<kGrayPeriodTable, "WHERE key = ? ORDER BY revision, name">(db, key);
  });
}

Result<ReleasePtr> Queries::gray_content(const ConfigKey& key, Revision revision) const {
  return query([&](Database& db) -> Result<ReleasePtr> { return find_gray_content(db, key.to_string(), revision); });
}

Result<std::vector<GrayContentInfo>> Queries::gray_contents(const ConfigKey& key) const {
  return query([&](Database& db) -> Result<std::vector<GrayContentInfo>> {
    return gray_contents_of(db.query(CC_GRAY_CONTENT_INFO "WHERE g.key = ? ORDER BY g.revision DESC", key.to_string()));
  });
}

Result<std::vector<GrayContentInfo>> Queries::gray_contents_in(Revision revision) const {
  return query([&](Database& db) -> Result<std::vector<GrayContentInfo>> {
    return gray_contents_of(db.query(CC_GRAY_CONTENT_INFO
                                     "WHERE g.revision = ?1 AND g.key IN (SELECT gray_key FROM change_log "
                                     "WHERE revision = ?1) ORDER BY g.key",
                                     revision));
  });
}
#undef CC_GRAY_CONTENT_INFO

}  // namespace cc::state
