#include "store/state/gray/gray_periods.h"

#include <algorithm>
#include <memory>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/apply_state.h"
#include "store/state/feed/archive_progress.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

constexpr auto kGrayPeriodTable = make_table<GrayPeriod>(
    "gray_period", column("key", &GrayPeriod::address), column("name", &GrayPeriod::name),
    column("revision", &GrayPeriod::revision), column("time", &GrayPeriod::time),
    column("begun", &GrayPeriod::start_revision), column("content", &GrayPeriod::content_revision),
    column<GrayCodec>("rule", &GrayPeriod::rule), column("ended", &GrayPeriod::end_revision),
    column("ended_time", &GrayPeriod::ended_at), column("ended_how", &GrayPeriod::end_action),
    column("ended_by", &GrayPeriod::ended_by));

void end_gray_period(ApplyContext& context, const GrayRelease& gray, AuditAction action) {
  context.db.execute(
      "UPDATE gray_period SET ended = ?, ended_time = ?, ended_how = ?, ended_by = ? WHERE key = ? AND ended = 0 "
      "AND name = ?",
      context.get_or_assign_revision(), to_unix_ms(context.now()), std::string(to_string(action)),
      context.command.actor(), gray.address, gray.name);
}

// As many contents as releases are kept, so that a config whose gray releases are never promoted has a limit too.
void limit_gray_contents(ApplyContext& context, const std::string& address) {
  Revision oldest = 0;
  if (RowCursor rows = context.db.query("SELECT revision FROM gray_content WHERE key = ? ORDER BY revision DESC "
                                        "LIMIT 1 OFFSET ?",
                                        address, context.options.max_releases_per_config);
      rows.next())
    oldest = rows.get_uint(0);
  if (oldest != 0) purge_gray_periods(context.db, address, oldest + 1);
}

// Selects the columns that read_gray_content_infos() reads. The last period of a content says how it has ended.
#define CC_GRAY_CONTENT_INFO                                                                                          \
  "SELECT g.key, g.name, g.revision, g.base_version, g.time, g.author, g.comment, (SELECT ended_how FROM "            \
  "gray_period p WHERE p.key = g.key AND p.content = g.revision ORDER BY p.revision DESC LIMIT 1) FROM gray_content " \
  "g "

std::vector<GrayContentInfo> read_gray_content_infos(RowCursor rows) {
  std::vector<GrayContentInfo> found;
  while (rows.next()) {
    const std::string_view end = rows.get_string_view(7);
    found.push_back({.address = rows.get_string(0),
                     .name = rows.get_string(1),
                     .revision = rows.get_uint(2),
                     .base_release = rows.get_uint(3),
                     .time = rows.get_timestamp(4),
                     .author = rows.get_string(5),
                     .comment = rows.get_string(6),
                     .status = end.empty()                        ? "running"
                               : end == AuditAction::gray_promote ? "promoted"
                               : end == AuditAction::gray_abandon ? "abandoned"
                                                                  : "replaced"});
  }
  return found;
}

}  // namespace

void record_gray_period(ApplyContext& context, const GrayRelease& gray) {
  const auto last =
      find_row<kGrayPeriodTable, "WHERE key = ? AND ended = 0 AND name = ?">(context.db, gray.address, gray.name);
  const bool has_new_content = !last || last->content_revision != gray.content_revision;
  if (!has_new_content && last->rule == gray.rule) return;
  end_gray_period(context, gray, AuditAction::gray_change);
  put_row<kGrayPeriodTable>(context.db, GrayPeriod{.address = gray.address,
                                                   .name = gray.name,
                                                   .revision = context.get_or_assign_revision(),
                                                   .time = context.now(),
                                                   .start_revision = gray.start_revision,
                                                   .content_revision = gray.content_revision,
                                                   .rule = gray.rule});
  if (!has_new_content) return;
  context.db.execute(
      "REPLACE INTO gray_content SELECT key, content_revision, name, base_version, format, secret, md5, sha256, "
      "author, comment, ?, change_request, size, source, content FROM gray_release WHERE key = ? AND name = ?",
      to_unix_ms(context.now()), gray.address, gray.name);
  limit_gray_contents(context, gray.address);
}

void delete_gray_release(ApplyContext& context, const GrayRelease& gray, GrayOutcome outcome) {
  context.db.execute("DELETE FROM gray_release WHERE key = ? AND name = ?", gray.address, gray.name);
  Revision& promoted_content_id = context.touched_gray_configs[gray.address];
  if (outcome == GrayOutcome::promoted) promoted_content_id = gray.content_id;
  end_gray_period(context, gray,
                  outcome == GrayOutcome::promoted ? AuditAction::gray_promote : AuditAction::gray_abandon);
}

ReleasePtr find_gray_content(Database& db, const std::string& address, Revision revision) {
  RowCursor rows = db.query(
      "SELECT name, base_version, format, secret, md5, sha256, author, comment, time, change_request, content, source "
      "FROM gray_content WHERE key = ? AND revision = ?",
      address, revision);
  if (!rows.next()) return nullptr;
  auto release = std::make_shared<Release>();
  release->address = ConfigAddress::from_parts(split_config_address(address));
  release->address_text = address;
  release->revision = revision;
  release->etag = fmt::format("\"{}\"", revision);
  release->gray_name = rows.get_string(0);
  release->number = rows.get_uint(1);
  release->format = parse_format(rows.get_string_view(2)).value_or(ConfigFormat::text);
  release->is_secret = rows.get_bool(3);
  release->md5 = rows.get_string(4);
  release->sha256 = rows.get_string(5);
  release->author = rows.get_string(6);
  release->comment = rows.get_string(7);
  release->published_at = rows.get_timestamp(8);
  release->change_request_id = rows.get_uint(9);
  release->content = rows.get_string_view(10);
  release->provenance_json = rows.get_string(11);
  release->size_bytes = release->content.size();
  if (sha256_hex(release->content.unchecked_bytes()) != release->sha256)
    mark_unloadable(*release, fmt::format("the gray release {} does not match its checksum", release->gray_name));
  return release;
}

std::vector<GrayContentInfo> find_gray_contents_changed_at(Database& db, const std::string& address,
                                                           Revision revision) {
  auto found = read_gray_content_infos(
      db.query(CC_GRAY_CONTENT_INFO "WHERE g.key = ?1 AND g.revision IN (SELECT ?2 UNION SELECT content FROM "
                                    "gray_period WHERE key = ?1 AND ended = ?2)",
               address, revision));
  // A new rule ends a period, too.
  std::erase_if(found,
                [&](const GrayContentInfo& entry) { return entry.revision != revision && entry.status == "running"; });
  return found;
}

void purge_gray_periods(Database& db, const std::string& address, Revision before) {
  if (!db.query("SELECT 1 FROM gray_period WHERE key = ? AND ended BETWEEN 1 AND ?", address, before - 1).next())
    return;
  if (const ArchiveProgress archived = read_archive_progress(db); archived.enabled) {
    // Without such a record, the archive has all but the present command.
    RowCursor missing = db.query("SELECT revision FROM audit WHERE id > ? AND revision <> 0 ORDER BY id LIMIT 1",
                                 archived.last_audit_id);
    if (missing.next()) before = std::min(before, missing.get_uint(0));
  }
  db.execute("DELETE FROM gray_period WHERE key = ? AND ended BETWEEN 1 AND ?", address, before - 1);
  db.execute(
      "DELETE FROM gray_content WHERE key = ?1 AND revision NOT IN (SELECT content FROM gray_period WHERE key = ?1)",
      address);
}

Result<std::vector<GrayPeriod>> Queries::list_gray_periods(const std::string& address) const {
  return query([&](Database& db) -> Result<std::vector<GrayPeriod>> {
    return load_rows<kGrayPeriodTable, "WHERE key = ? ORDER BY revision, name">(db, address);
  });
}

Result<ReleasePtr> Queries::get_gray_content(const ConfigAddress& address, Revision revision) const {
  return query(
      [&](Database& db) -> Result<ReleasePtr> { return find_gray_content(db, address.to_string(), revision); });
}

Result<std::vector<GrayContentInfo>> Queries::list_gray_contents(const ConfigAddress& address) const {
  return query([&](Database& db) -> Result<std::vector<GrayContentInfo>> {
    return read_gray_content_infos(
        db.query(CC_GRAY_CONTENT_INFO "WHERE g.key = ? ORDER BY g.revision DESC", address.to_string()));
  });
}

Result<std::vector<GrayContentInfo>> Queries::list_gray_contents_in_revision(Revision revision) const {
  return query([&](Database& db) -> Result<std::vector<GrayContentInfo>> {
    return read_gray_content_infos(db.query(CC_GRAY_CONTENT_INFO
                                            "WHERE g.revision = ?1 AND g.key IN (SELECT gray_key FROM change_log "
                                            "WHERE revision = ?1) ORDER BY g.key",
                                            revision));
  });
}
#undef CC_GRAY_CONTENT_INFO

}  // namespace cc::state
