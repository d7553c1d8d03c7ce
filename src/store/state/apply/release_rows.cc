#include "store/state/apply/release_rows.h"

#include <algorithm>
#include <vector>

#include <fmt/compile.h>
#include <fmt/format.h>
#include <sqlite3.h>

#include "base/crypto/crypto.h"
#include "store/state/apply/audit_shares.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/json_text.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/gray/gray_rows.h"

namespace cc::state {
namespace {

// Formats and checksums hold nothing to escape.
std::string describe_release(const auto& release, std::string_view format, std::uint64_t size,
                             std::optional<Version> rolled_back_from) {
  fmt::memory_buffer text;
  const fmt::appender out(text);
  fmt::format_to(out, FMT_COMPILE(R"({{"version":{},"revision":{},"format":"{}")"), release.version, release.revision,
                 format);
  if (release.secret) {
    fmt::format_to(out, R"(,"secret":true)");
  } else {
    fmt::format_to(out, FMT_COMPILE(R"(,"size":{},"md5":"{}","sha256":"{}")"), size, release.md5, release.sha256);
  }
  if (rolled_back_from) fmt::format_to(out, R"(,"rolled_back_from":{})", *rolled_back_from);
  text.push_back('}');
  return fmt::to_string(text);
}

// As far as the archive has them.
void delete_versions_until(ApplyContext& context, std::uint64_t config, Version last) {
  std::vector<std::uint64_t> ids;
  for (Rows rows =
           context.db.query("SELECT id FROM release WHERE config = ? AND version <= ? AND id <= ? ORDER BY version",
                            config, last, context.cursor.archived.forgettable_release());
       rows.next();)
    ids.push_back(rows.number(0));
  for (const std::uint64_t id : ids)
    delete_old_release(context.db, id);
}

}  // namespace

std::optional<LatestRelease> find_latest_release(ApplyContext& context, const std::string& key) {
  if (const LatestRelease* known = context.cursor.configs.find(key)) return *known;
  Rows rows = context.db.query(
      "SELECT c.number, c.version, c.deleted, r.revision, r.format, r.md5, r.sha256, r.size, r.secret, c.created, "
      "c.flags, c.release, r.declared_type, r.encrypted_data_key FROM config c "
      "JOIN release r ON r.id = c.release WHERE c.key = ?",
      key);
  if (!rows.next()) return std::nullopt;
  LatestRelease current{.number = rows.number(0),
                        .id = rows.number(11),
                        .version = rows.number(1),
                        .revision = rows.number(3),
                        .created = rows.number(9),
                        .deleted = rows.flag(2),
                        .secret = rows.flag(8),
                        .format = rows.text(4),
                        .md5 = rows.text(5),
                        .sha256 = rows.text(6),
                        .size = rows.number(7),
                        .flags = rows.number(10),
                        .declared_type = rows.text(12),
                        .encrypted_data_key = rows.text(13)};
  context.cursor.configs.put(key, current);
  return current;
}

std::shared_ptr<Release> read_release(Database& db, const Rows& rows, std::string_view key) {
  auto release = std::make_shared<Release>();
  CompressedContents contents(db);
  read_release(contents, rows, key, *release);
  return release;
}

void read_release(CompressedContents& contents, const Rows& rows, std::string_view key, Release& release) {
  const KeyParts parts = parts_of(key);
  release.key.environment = parts.environment;
  release.key.application = parts.application;
  release.key.cluster = parts.cluster;
  release.key.name = parts.name;
  release.key_text = key;
  kReleaseTable.read(rows, release);
  release.content = rows.view(decltype(kReleaseTable)::kColumns);
  if (release.content.empty() && release.size != 0) {
    if (const std::string* const content = contents.read(rows.number(kReleaseIdColumn))) release.content = *content;
  }
  release.etag = fmt::format(FMT_COMPILE("\"{}\""), release.revision);
  // SQLite detects only damage to its own structure.
  if (!release.deleted && sha256_hex(release.content.unguarded()) != release.sha256) {
    throw SQLite::Exception(
        fmt::format("the content of {} release {} is not what was published", release.key_text, release.version),
        SQLITE_CORRUPT);
  }
}

void read_all_releases(Database& db, const std::function<bool(const Release&)>& each) {
  CompressedContents contents(db);
  Release release;
  Rows rows = select_releases<
      ", c.key FROM release CROSS JOIN config c ON c.number = release.config "
      "ORDER BY release.config DESC, release.version DESC, release.id DESC">(db);
  while (rows.next()) {
    read_release(contents, rows, rows.view(kReleaseColumns), release);
    if (!each(release)) return;
  }
}

FirstInRevision first_release_in_revision(Database& db, std::uint64_t config, FirstInRevision last, Revision revision) {
  Rows rows = db.query(
      "SELECT id, version, revision FROM release WHERE config = ? AND version < ? ORDER BY version DESC, id DESC",
      config, last.version);
  while (rows.next() && rows.number(2) == revision)
    last = {.id = rows.number(0), .version = rows.number(1)};
  return last;
}

bool was_never_served(Database& db, std::uint64_t id) {
  return db
      .query(
          "SELECT 1 FROM release this JOIN release next ON next.config = this.config AND next.version = this.version + "
          "1 AND next.revision = this.revision WHERE this.id = ?",
          id)
      .next();
}

void delete_old_release(Database& db, std::uint64_t id) {
  Revision revision = 0;
  std::string key;
  if (Rows rows = db.query("SELECT r.revision, c.key FROM release r JOIN config c ON c.number = r.config "
                           "WHERE r.id = ? AND c.release <> r.id",
                           id);
      rows.next()) {
    revision = rows.number(0);
    key = rows.text(1);
  }
  if (revision == 0) return;
  delete_compressed_content(db, id);
  db.run("DELETE FROM release WHERE id = ?", id);
  forget_change_of_release(db, id, revision);
  forget_gray_periods(db, key, revision + 1);
}

Release release_of(const log::Key& key) {
  Release release;
  release.key = key_of(key);
  release.key_text = release.key.to_string();
  return release;
}

std::string declared_type_after(const std::optional<LatestRelease>& before, const Release& release) {
  const std::string_view format = to_string(release.format);
  const bool inherits = published(before) && (before->declared_type == kApolloNamespace ||
                                              (release.declared_type.empty() && before->format == format));
  if (inherits) return before->declared_type;
  return release.declared_type == format ? "" : release.declared_type;
}

std::uint64_t store_release(ApplyContext& context, const std::optional<LatestRelease>& before, Release& release,
                            std::optional<std::uint64_t> flags, const Authorship& by) {
  const std::uint64_t id = ++context.cursor.last_release;
  const std::uint64_t config = before ? before->number : id;
  const Version last = before ? before->version : 0;
  release.version = release.deleted ? last : std::max(last, context.cursor.floors.version) + 1;
  release.revision = context.revision();
  release.etag = fmt::format(FMT_COMPILE("\"{}\""), release.revision);
  release.author = by.author;
  release.time = by.time;
  release.size = release.content.size();
  release.change_request = context.reviewed ? context.reviewed->number : 0;
  release.emergency = context.command.emergency();
  if (!release.deleted) {
    release.created = published(before) ? before->created : release.revision;
    release.flags = flags.value_or(published(before) ? before->flags : 0);
    release.declared_type = declared_type_after(before, release);
  }

  const std::string format(to_string(release.format));
  const bool compressed = is_stored_compressed(release.content.unguarded(), release.secret);
  kReleaseTable.with_values(release, [&](const auto&... values) {
    context.db.insert_later("release",
                            {id, config, values..., compressed ? Blob{} : Blob{release.content.unguarded()}});
  });
  if (compressed) {
    const bool follows_compressed = before && may_be_compressed(before->size, before->secret);
    add_compressed_content(context.db, id, release.content.unguarded(),
                           follows_compressed ? std::optional(before->id) : std::nullopt);
  }
  if (before) {
    context.db.update_later(
        "config", "UPDATE config SET version = ?, deleted = ?, release = ?, created = ?, flags = ? WHERE key = ?",
        release.key_text, {release.version, release.deleted, id, release.created, release.flags});
  } else {
    context.db.run("INSERT INTO config VALUES (?, ?, ?, ?, ?, ?, ?)", release.key_text, config, release.version,
                   release.deleted, id, release.created, release.flags);
  }

  // Versions that a restore has skipped do not count.
  if (release.version > context.cursor.floors.version + context.options.keep_versions)
    delete_versions_until(context, config, release.version - context.options.keep_versions);

  context.cursor.configs.put(release.key_text, {.number = config,
                                                .id = id,
                                                .version = release.version,
                                                .revision = release.revision,
                                                .created = release.created,
                                                .deleted = release.deleted,
                                                .secret = release.secret,
                                                .format = format,
                                                .md5 = release.md5,
                                                .sha256 = release.sha256,
                                                .size = release.content.size(),
                                                .flags = release.flags,
                                                .declared_type = release.declared_type,
                                                .encrypted_data_key = release.encrypted_data_key});
  return id;
}

void add_release(ApplyContext& context, const std::optional<LatestRelease>& before, Release release,
                 std::optional<std::uint64_t> flags, Revision promoted, const std::optional<Authorship>& by) {
  const std::uint64_t id =
      store_release(context, before, release, flags, by.value_or(Authorship{context.author(), context.now()}));
  log_release(context, release, id);
  if (context.cursor.gray.contains(release.key_text)) release.gray = gray_releases_after(context, release, promoted);

  log::Published& published = *context.outcome.add_published();
  published.set_key(release.key_text);
  published.set_version(release.version);
  published.set_first(!before);
  published.set_revision(release.revision);
  published.set_md5(release.md5);
  published.set_sha256(release.sha256);
  published.set_format(std::string(to_string(release.format)));
  published.set_size(release.content.size());
  context.cursor.changes.events.push_back(
      {.revision = release.revision, .release = std::make_shared<const Release>(std::move(release))});
}

bool published(const std::optional<LatestRelease>& current) {
  return current && !current->deleted;
}

std::string describe(const std::optional<LatestRelease>& current) {
  return published(current) ? describe_release(*current, current->format, current->size, {}) : "";
}

std::string describe(const Release& release) {
  if (release.deleted) return "";
  return mark_encrypted_values(
      describe_release(release, to_string(release.format), release.content.size(), release.rolled_back_from),
      release.content.unguarded());
}

}  // namespace cc::state
