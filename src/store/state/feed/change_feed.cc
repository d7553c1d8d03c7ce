#include "store/state/feed/change_feed.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "model/migration.h"
#include "store/state/apply/apply_state.h"
#include "store/state/gray/gray_periods.h"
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
  if (RowCursor rows = db.query("SELECT time FROM change_log WHERE revision = ? LIMIT 1", release->revision);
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

// The contents of gray releases follow the audit records of their configs, so they need no position of their own.
void read_audits(Database& db, FeedBatch& batch, std::uint64_t after, const FeedReadOptions& options) {
  std::set<std::pair<std::string, Revision>> gray_contents;
  std::uint64_t bytes = 0;
  RowCursor rows = db.query(CC_ALL_AUDITS("id > ?1") " ORDER BY id", after);
  while (rows.next()) {
    if (batch.audit_records.size() == options.max_audit_records || bytes > options.max_bytes) return;
    const AuditRecord& record = batch.audit_records.emplace_back(kAuditTable.read(rows));
    batch.end_position.audit_id = record.id;
    if (!options.include_gray_contents || record.revision == 0) continue;
    for (GrayContentInfo& entry : find_gray_contents_changed_at(db, record.target, record.revision)) {
      if (!gray_contents.emplace(entry.address, entry.revision).second) continue;
      batch.gray_contents.push_back({find_gray_content(db, entry.address, entry.revision), std::move(entry.status)});
      bytes += batch.gray_contents.back().release->content.size();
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

struct ChangeFeed::Impl {
  explicit Impl(Path file) : connections(std::move(file), 1) {}
  ReaderPool connections;
};

ChangeFeed::ChangeFeed(Path state_file) : impl_(std::make_unique<Impl>(std::move(state_file))) {}
ChangeFeed::~ChangeFeed() = default;

Result<FeedBatch> ChangeFeed::read_batch(const FeedPosition& after, const FeedReadOptions& options,
                                         const Deadline& deadline) const {
  return catch_sqlite_errors(impl_->connections.file(), [&]() -> Result<FeedBatch> {
    const auto db = impl_->connections.acquire(deadline);
    const AppliedPosition position = read_applied_position(*db);
    FeedBatch batch{.end_position = after, .head_position = read_head_position(*db), .cluster_id = position.cluster_id};
    const ArchiveProgress archived = read_archive_progress(*db);
    batch.last_purged_release_id = read_purge_watermark(*db).release_id;
    batch.archive_position = {.release_id = archived.last_release_id, .audit_id = archived.last_audit_id};
    read_releases(*db, batch, after.release_id, options);
    read_audits(*db, batch, after.audit_id, options);
    if (options.include_hierarchy || can_change_hierarchy(batch)) batch.hierarchy = read_hierarchy(*db);
    batch.revision = complete_revision(batch, position.revision);
    return batch;
  });
}

Result<FeedHead> ChangeFeed::read_head(const Deadline& deadline) const {
  return catch_sqlite_errors(impl_->connections.file(), [&]() -> Result<FeedHead> {
    const auto db = impl_->connections.acquire(deadline);
    AppliedPosition position = read_applied_position(*db);
    const ArchiveProgress archived = read_archive_progress(*db);
    return FeedHead{.position = read_head_position(*db),
                    .cluster_id = std::move(position.cluster_id),
                    .revision = position.revision,
                    .archive_position = {.release_id = archived.last_release_id, .audit_id = archived.last_audit_id}};
  });
}

Result<FeedPosition> ChangeFeed::for_each_published_config(const std::function<Result<>(FeedRelease)>& visitor,
                                                           const Deadline& deadline) const {
  return catch_sqlite_errors(impl_->connections.file(), [&]() -> Result<FeedPosition> {
    const auto db = impl_->connections.acquire(deadline);
    RowCursor rows = select_releases<
        ", c.key FROM config c JOIN release ON release.id = c.release WHERE c.deleted = 0 ORDER BY c.key">(*db);
    while (rows.next())
      TRYV(visitor({.id = rows.get_uint(kReleaseIdColumn),
                    .release = read_release_or_mark(*db, rows, rows.get_string(kReleaseColumnCount))}));
    return read_head_position(*db);
  });
}

}  // namespace cc::state
