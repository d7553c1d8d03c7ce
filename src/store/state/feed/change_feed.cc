#include "store/state/feed/change_feed.h"

#include <algorithm>
#include <array>
#include <utility>

#include "model/migration.h"
#include "store/state/apply/apply_state.h"
#include "store/state/changes/change_rows.h"
#include "store/state/purge_watermark.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/tables/audit_columns.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

FeedPosition read_head_position(Database& db) {
  return {
      .release_id = db.query_uint("SELECT max(id) FROM release"),
      .audit_id = std::max(db.query_uint("SELECT max(id) FROM audit"), db.query_uint("SELECT max(id) FROM attempt"))};
}

FeedRelease make_feed_release(Database& db, std::uint64_t id, const ReleasePtr& release) {
  FeedRelease item{.id = id, .release = release, .committed_at = release->published_at};
  if (!is_imported_author(release->author)) return item;
  item.history_only = is_history_only_release(db, id);
  if (RowCursor rows = db.query("SELECT updated FROM change WHERE state_revision = ? LIMIT 1", release->revision);
      rows.next())
    item.committed_at = rows.get_timestamp(0);
  return item;
}

void read_releases(Database& db, FeedBatch& batch, std::uint64_t after, const FeedReadOptions& options) {
  RowCursor rows = select_releases<
      ", c.key FROM release JOIN config c ON c.number = release.config WHERE release.id > ? ORDER BY "
      "release.id">(db, after);
  std::uint64_t bytes = 0;
  while (rows.next()) {
    const ReleasePtr release = read_release_or_mark(db, rows, rows.get_string(kReleaseColumnCount));
    bytes += release->content.size();
    if (batch.releases.size() == options.max_releases || (!batch.releases.empty() && bytes > options.max_bytes)) return;
    batch.end_position.release_id = rows.get_uint(kReleaseIdColumn);
    batch.releases.push_back(make_feed_release(db, batch.end_position.release_id, release));
  }
  batch.end_position.release_id = std::max(after, batch.head_position.release_id);
}

// Returns the size of their contents.
std::uint64_t read_edits_stopped_at(Database& db, Revision revision, std::vector<ReleasePtr>& stopped_edits) {
  std::uint64_t bytes = 0;
  for (const Change& change : load_rows<kChangeTable,
                                        "WHERE state_revision = ? AND start_revision <> 0 AND first_release = 0 AND "
                                        "state IN ('stopped', 'rolled_back')">(db, revision)) {
    for (const Edit& edit : load_edits(db, change.number)) {
      auto content = read_edit_content(db, change.number, edit.address.to_string());
      if (!content && !edit.remove) continue;
      auto release = make_edit_release(change, edit);
      release->revision = change.start_revision;
      release->format = edit.format;
      release->is_secret = edit.secret.value_or(edit.masked);
      release->content = std::move(content).value_or("");
      release->size_bytes = edit.size_bytes;
      release->md5 = edit.md5;
      release->sha256 = edit.sha256;
      bytes += edit.size_bytes;
      stopped_edits.push_back(std::move(release));
    }
  }
  return bytes;
}

// The edits of stopped changes follow the audit records of their revisions, so they need no position of their own.
void read_audits(Database& db, FeedBatch& batch, std::uint64_t after, const FeedReadOptions& options) {
  Revision last_revision = 0;
  std::uint64_t bytes = 0;
  RowCursor rows = db.query(CC_ALL_AUDITS("id > ?1") " ORDER BY id", after);
  while (rows.next()) {
    if (batch.audit_records.size() == options.max_audit_records || bytes > options.max_bytes) return;
    const AuditRecord& record = batch.audit_records.emplace_back(kAuditTable.read(rows));
    batch.end_position.audit_id = record.id;
    if (options.include_stopped_edits && record.revision > last_revision) {
      last_revision = record.revision;
      bytes += read_edits_stopped_at(db, last_revision, batch.stopped_edits);
    }
  }
  batch.end_position.audit_id = std::max(after, batch.head_position.audit_id);
}

// An application or cluster that was created by a publish has its own audit record.
bool can_change_hierarchy(const FeedBatch& batch) {
  constexpr std::array<std::string_view, 4> kActions{"environment.", "application.", "cluster.", "initialize"};
  return std::ranges::any_of(batch.audit_records, [&](const AuditRecord& record) {
    return std::ranges::any_of(kActions, [&](std::string_view start) { return record.action.starts_with(start); });
  });
}

ConfigHierarchy read_hierarchy(Database& db) {
  return {.environments = load_environments(db),
          .applications = load_applications(db),
          .clusters = load_clusters(db, "", "")};
}

// The latest revision that is complete with this batch: a revision may have several releases and records.
Revision complete_revision(const FeedBatch& batch, Revision latest) {
  Revision complete = latest;
  if (batch.end_position.release_id < batch.head_position.release_id && !batch.releases.empty())
    complete = std::min(complete, batch.releases.back().release->revision - 1);
  if (batch.end_position.audit_id < batch.head_position.audit_id) {
    const auto changed = std::ranges::find_if(batch.audit_records.rbegin(), batch.audit_records.rend(),
                                              [](const AuditRecord& record) { return record.revision != 0; });
    complete = changed == batch.audit_records.rend() ? 0 : std::min(complete, changed->revision - 1);
  }
  return complete;
}

}  // namespace

ChangeFeed::ChangeFeed(Path state_file) : connections_(std::make_unique<ReaderPool>(std::move(state_file), 1)) {}
ChangeFeed::~ChangeFeed() = default;

Result<FeedBatch> ChangeFeed::read_batch(const FeedPosition& after, const FeedReadOptions& options,
                                         const Deadline& deadline) const {
  return connections_->query(deadline, [&](Database& db) -> Result<FeedBatch> {
    const AppliedPosition position = read_applied_position(db);
    FeedBatch batch{.end_position = after, .head_position = read_head_position(db), .cluster_id = position.cluster_id};
    const ArchiveProgress archived = read_archive_progress(db);
    batch.last_purged_release_id = read_purge_watermark(db).release_id;
    batch.archive_position = {.release_id = archived.last_release_id, .audit_id = archived.last_audit_id};
    read_releases(db, batch, after.release_id, options);
    read_audits(db, batch, after.audit_id, options);
    if (options.include_hierarchy || can_change_hierarchy(batch)) batch.hierarchy = read_hierarchy(db);
    batch.revision = complete_revision(batch, position.revision);
    return batch;
  });
}

Result<FeedHead> ChangeFeed::read_head(const Deadline& deadline) const {
  return connections_->query(deadline, [&](Database& db) -> Result<FeedHead> {
    AppliedPosition position = read_applied_position(db);
    const ArchiveProgress archived = read_archive_progress(db);
    return FeedHead{.position = read_head_position(db),
                    .cluster_id = std::move(position.cluster_id),
                    .revision = position.revision,
                    .archive_position = {.release_id = archived.last_release_id, .audit_id = archived.last_audit_id}};
  });
}

Result<FeedPosition> ChangeFeed::for_each_published_config(const std::function<Result<>(FeedRelease)>& visitor,
                                                           const Deadline& deadline) const {
  return connections_->query(deadline, [&](Database& db) -> Result<FeedPosition> {
    RowCursor rows = select_releases<
        ", c.key FROM config c JOIN release ON release.id = c.release WHERE c.deleted = 0 ORDER BY c.key">(db);
    while (rows.next())
      TRYV(visitor({.id = rows.get_uint(kReleaseIdColumn),
                    .release = read_release_or_mark(db, rows, rows.get_string(kReleaseColumnCount))}));
    return read_head_position(db);
  });
}

}  // namespace cc::state
