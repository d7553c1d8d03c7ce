#include "store/state/tables/release_rows.h"

#include <algorithm>
#include <vector>

#include <fmt/compile.h>
#include <fmt/format.h>
#include <sqlite3.h>

#include "base/crypto/crypto.h"
#include "store/state/apply/audit_quotas.h"
#include "store/state/apply/json_text.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/publish.h"

namespace cc::state {
namespace {

// Formats and checksums hold nothing to escape.
std::string describe_release(const auto& release, std::string_view format, std::uint64_t size,
                             std::optional<ReleaseNumber> rolled_back_from) {
  fmt::memory_buffer text;
  const fmt::appender out(text);
  fmt::format_to(out, FMT_COMPILE(R"({{"version":{},"revision":{},"format":"{}")"), release.number, release.revision,
                 format);
  if (release.is_secret) {
    fmt::format_to(out, R"(,"secret":true)");
  } else {
    fmt::format_to(out, FMT_COMPILE(R"(,"size":{},"md5":"{}","sha256":"{}")"), size, release.md5, release.sha256);
  }
  if (rolled_back_from) fmt::format_to(out, R"(,"rolled_back_from":{})", *rolled_back_from);
  text.push_back('}');
  return fmt::to_string(text);
}

// Skips releases that still have to be archived.
void delete_releases_up_to(ApplyContext& context, std::uint64_t config_id, ReleaseNumber last) {
  const auto ids = context.db.query_column<std::vector<std::uint64_t>>(
      "SELECT id FROM release WHERE config = ? AND version <= ? AND id <= ? ORDER BY version", config_id, last,
      context.apply_state.archive_progress.max_purgeable_release_id());
  for (const std::uint64_t id : ids)
    delete_release_unless_latest(context.db, id);
}

}  // namespace

std::optional<LatestRelease> find_latest_release(ApplyContext& context, const std::string& address) {
  if (const LatestRelease* known = context.apply_state.latest_releases.find(address)) return *known;
  // The next query flushes the deferred releases, which an import of new configs would then write one at a time.
  if (!context.db.has_row("SELECT 1 FROM config WHERE key = ?", address)) return std::nullopt;
  RowCursor rows = context.db.query(
      "SELECT c.number, c.version, c.deleted, r.revision, r.format, r.md5, r.sha256, r.size, r.secret, c.created, "
      "c.flags, c.release, r.declared_type, r.encrypted_data_key FROM config c "
      "JOIN release r ON r.id = c.release WHERE c.key = ?",
      address);
  if (!rows.next()) return std::nullopt;
  LatestRelease current{.config_id = rows.get_uint(0),
                        .release_id = rows.get_uint(11),
                        .number = rows.get_uint(1),
                        .revision = rows.get_uint(3),
                        .created_revision = rows.get_uint(9),
                        .deleted = rows.get_bool(2),
                        .is_secret = rows.get_bool(8),
                        .format = rows.get_string(4),
                        .md5 = rows.get_string(5),
                        .sha256 = rows.get_string(6),
                        .size_bytes = rows.get_uint(7),
                        .consul_flags = rows.get_uint(10),
                        .declared_type = rows.get_string(12),
                        .encrypted_data_key = rows.get_string(13)};
  context.apply_state.latest_releases.put(address, current);
  return current;
}

std::string describe_checksum_mismatch(const Release& release) {
  return fmt::format("release {} of {} does not match its checksum", release.number, release.address_text);
}

std::shared_ptr<Release> read_release(Database& db, const RowCursor& cursor, std::string_view address) {
  auto release = read_release_or_mark(db, cursor, address);
  if (release->load_error) throw SQLite::Exception(describe_checksum_mismatch(*release), SQLITE_CORRUPT);
  return release;
}

std::shared_ptr<Release> read_release_or_mark(Database& db, const RowCursor& cursor, std::string_view address) {
  auto release = std::make_shared<Release>();
  CompressedContentReader content_reader(db);
  read_release_or_mark(content_reader, cursor, address, *release);
  return release;
}

void read_release_or_mark(CompressedContentReader& content_reader, const RowCursor& cursor, std::string_view address,
                          Release& release) {
  const ConfigAddressParts parts = split_config_address(address);
  release.address.environment = parts.environment;
  release.address.application = parts.application;
  release.address.cluster = parts.cluster;
  release.address.name = parts.name;
  release.address_text = address;
  kReleaseTable.read(cursor, release);
  release.content = cursor.get_string_view(decltype(kReleaseTable)::kColumnCount);
  if (release.content.empty() && release.size_bytes != 0) {
    if (const std::string* const content = content_reader.read(cursor.get_uint(kReleaseIdColumn)))
      release.content = *content;
  }
  release.etag = fmt::format(FMT_COMPILE("\"{}\""), release.revision);
  // The page checksums cover only the way to the disk and back.
  release.load_error = nullptr;
  if (!release.deleted && sha256_hex(release.content.unchecked_bytes()) != release.sha256)
    mark_unloadable(release, fmt::format("release {} does not match its checksum", release.number));
}

void for_each_release(Database& db, const std::function<bool(const Release&)>& visitor) {
  CompressedContentReader contents(db);
  Release release;
  RowCursor rows = select_releases<
      ", c.key FROM release CROSS JOIN config c ON c.number = release.config "
      "ORDER BY release.config DESC, release.version DESC, release.id DESC">(db);
  while (rows.next()) {
    read_release_or_mark(contents, rows, rows.get_string_view(kReleaseColumnCount), release);
    if (release.load_error) throw InvariantViolation(describe_checksum_mismatch(release));
    if (!visitor(release)) return;
  }
}

ReleaseRef find_first_release_in_revision(Database& db, std::uint64_t config_id, ReleaseRef last_release,
                                          Revision revision) {
  RowCursor rows = db.query(
      "SELECT id, version, revision FROM release WHERE config = ? AND version < ? ORDER BY version DESC, id DESC",
      config_id, last_release.release_number);
  while (rows.next() && rows.get_uint(2) == revision)
    last_release = {.id = rows.get_uint(0), .release_number = rows.get_uint(1)};
  return last_release;
}

bool is_history_only_release(Database& db, std::uint64_t release_id) {
  return db.has_row(
      "SELECT 1 FROM release this JOIN release next ON next.config = this.config AND next.version = this.version + "
      "1 AND next.revision = this.revision WHERE this.id = ?",
      release_id);
}

void delete_release_unless_latest(Database& db, std::uint64_t release_id) {
  std::optional<ChangeNumber> change;
  if (RowCursor rows = db.query("SELECT r.change FROM release r JOIN config c ON c.number = r.config "
                                "WHERE r.id = ? AND c.release <> r.id",
                                release_id);
      rows.next())
    change = rows.get_uint(0);
  if (!change) return;
  delete_compressed_content(db, release_id);
  db.execute("DELETE FROM release WHERE id = ?", release_id);
  purge_change_of_release(db, *change, release_id);
}

Release make_empty_release(ConfigAddress address) {
  Release release;
  release.address = std::move(address);
  release.address_text = release.address.to_string();
  return release;
}

std::shared_ptr<Release> make_edit_release(const Change& change, const Edit& edit) {
  auto release = std::make_shared<Release>(make_empty_release(edit.address));
  release->number = edit.base_release;
  release->deleted = edit.remove;
  release->author = edit.author;
  release->comment = change.title;
  release->published_at = change.created_at;
  release->provenance_json = edit.source;
  release->change_number = change.number;
  release->change_name = change.name;
  return release;
}

std::string resolve_declared_type(const std::optional<LatestRelease>& previous_release, const Release& release) {
  const std::string_view format = to_string(release.format);
  const bool inherits =
      is_published(previous_release) && (previous_release->declared_type == kApolloNamespaceConfigType ||
                                         (release.declared_type.empty() && previous_release->format == format));
  if (inherits) return previous_release->declared_type;
  return release.declared_type == format ? "" : release.declared_type;
}

std::string write_release_rows(ApplyContext& context, const std::optional<LatestRelease>& previous_release,
                               Release& release, std::optional<std::uint64_t> consul_flags,
                               const Authorship& authorship) {
  const std::uint64_t id = ++context.apply_state.last_release_id;
  const std::uint64_t config_id = previous_release ? previous_release->config_id : id;
  const ReleaseNumber last = previous_release ? previous_release->number : 0;
  release.number = release.deleted ? last : std::max(last, context.apply_state.sequence_floors.release_number) + 1;
  release.revision = context.get_or_assign_revision();
  release.etag = fmt::format(FMT_COMPILE("\"{}\""), release.revision);
  release.author = authorship.author;
  release.published_at = authorship.time;
  release.size_bytes = release.content.size();
  release.emergency_reason = context.command.emergency_reason();
  if (!release.deleted) {
    release.create_revision = is_published(previous_release) ? previous_release->created_revision : release.revision;
    release.consul_flags = consul_flags.value_or(is_published(previous_release) ? previous_release->consul_flags : 0);
    release.declared_type = resolve_declared_type(previous_release, release);
  }

  const std::string format(to_string(release.format));
  const bool compressed = should_compress(release.content.unchecked_bytes(), release.is_secret);
  kReleaseTable.with_column_values(release, [&](const auto&... values) {
    context.db.defer_insert("release",
                            {id, config_id, values..., compressed ? Blob{} : Blob{release.content.unchecked_bytes()}});
  });
  std::string frame =
      compressed ? add_compressed_content(context.db, id, release.content.unchecked_bytes(), previous_release) : "";
  if (previous_release) {
    context.db.defer_update(
        "config", "UPDATE config SET version = ?, deleted = ?, release = ?, created = ?, flags = ? WHERE key = ?",
        release.address_text, {release.number, release.deleted, id, release.create_revision, release.consul_flags});
  } else {
    context.db.execute("INSERT INTO config VALUES (?, ?, ?, ?, ?, ?, ?)", release.address_text, config_id,
                       release.number, release.deleted, id, release.create_revision, release.consul_flags);
  }

  // Release numbers that a restore skipped do not count.
  if (release.number > context.apply_state.sequence_floors.release_number + context.options.max_releases_per_config)
    delete_releases_up_to(context, config_id, release.number - context.options.max_releases_per_config);

  context.apply_state.latest_releases.put(release.address_text, {.config_id = config_id,
                                                                 .release_id = id,
                                                                 .number = release.number,
                                                                 .revision = release.revision,
                                                                 .created_revision = release.create_revision,
                                                                 .deleted = release.deleted,
                                                                 .is_secret = release.is_secret,
                                                                 .format = format,
                                                                 .md5 = release.md5,
                                                                 .sha256 = release.sha256,
                                                                 .size_bytes = release.content.size(),
                                                                 .consul_flags = release.consul_flags,
                                                                 .declared_type = release.declared_type,
                                                                 .encrypted_data_key = release.encrypted_data_key});
  return frame;
}

void add_release(ApplyContext& context, const std::optional<LatestRelease>& previous_release, Release release,
                 std::optional<std::uint64_t> consul_flags, const std::optional<Authorship>& authorship) {
  release.change_number = assign_change(context, release);
  std::string frame = write_release_rows(context, previous_release, release, consul_flags,
                                         authorship.value_or(Authorship{context.author(), context.now()}));
  if (context.apply_state.addresses_with_overlay.contains(release.address_text))
    context.touched_configs.try_emplace(release.address_text);

  log::PublishResult& published = *context.outcome.add_published();
  published.set_address(release.address_text);
  published.set_release_number(release.number);
  published.set_change(release.change_number);
  published.set_is_first_release(!previous_release);
  published.set_revision(release.revision);
  published.set_md5(release.md5);
  published.set_sha256(release.sha256);
  published.set_format(std::string(to_string(release.format)));
  published.set_size(release.content.size());
  context.apply_state.pending_changes.events.push_back({.revision = release.revision,
                                                        .release = std::make_shared<const Release>(std::move(release)),
                                                        .zstd_frame = std::move(frame)});
}

bool is_published(const std::optional<LatestRelease>& latest_release) {
  return latest_release && !latest_release->deleted;
}

std::string to_audit_json(const std::optional<LatestRelease>& latest_release) {
  return is_published(latest_release)
             ? describe_release(*latest_release, latest_release->format, latest_release->size_bytes, {})
             : "";
}

std::string to_audit_json(const Release& release) {
  if (release.deleted) return "";
  return add_encrypted_values_flag(
      describe_release(release, to_string(release.format), release.content.size(), release.rolled_back_from),
      release.content.unchecked_bytes());
}

}  // namespace cc::state
