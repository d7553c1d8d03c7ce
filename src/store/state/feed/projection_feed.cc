#include "store/state/feed/projection_feed.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "model/migration.h"
#include "store/state/apply/apply_cursor.h"
#include "store/state/apply/environment_rows.h"
#include "store/state/apply/release_rows.h"
#include "store/state/forgotten.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/queries/read_audit.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {
namespace {

FeedPosition newest_of(Database& db) {
  return {.release = db.number("SELECT max(id) FROM release"),
          .audit = std::max(db.number("SELECT max(id) FROM audit"), db.number("SELECT max(id) FROM attempt"))};
}

FeedRelease feed_release_of(Database& db, std::uint64_t id, const ReleasePtr& release) {
  FeedRelease one{.id = id, .release = release, .committed = release->time};
  if (!is_imported_author(release->author)) return one;
  one.is_only_history = was_never_served(db, id);
  if (Rows rows = db.query("SELECT time FROM change_log WHERE revision = ? LIMIT 1", release->revision); rows.next())
    one.committed = rows.time(0);
  return one;
}

void read_releases(Database& db, FeedBatch& batch, std::uint64_t after, const FeedLimits& limits) {
  Rows rows = select_releases<
      ", c.key FROM release JOIN config c ON c.number = release.config WHERE release.id > ? ORDER BY "
      "release.id">(db, after);
  std::uint64_t bytes = 0;
  while (rows.next()) {
    const ReleasePtr release = read_release(db, rows, rows.text(kReleaseColumns));
    bytes += release->content.size();
    if (batch.releases.size() == limits.releases || (!batch.releases.empty() && bytes > limits.bytes)) return;
    batch.until.release = rows.number(kReleaseIdColumn);
    batch.releases.push_back(feed_release_of(db, batch.until.release, release));
  }
  batch.until.release = std::max(after, batch.newest.release);
}

// The contents of gray releases follow the audit records of their configs, so they need no position of their own.
void read_audits(Database& db, FeedBatch& batch, std::uint64_t after, const FeedLimits& limits) {
  std::set<std::pair<std::string, Revision>> gray_contents;
  std::uint64_t bytes = 0;
  Rows rows = db.query(CC_ALL_AUDITS("id > ?1") " ORDER BY id", after);
  while (rows.next()) {
    if (batch.audits.size() == limits.audits || bytes > limits.bytes) return;
    const AuditRecord& record = batch.audits.emplace_back(kAuditTable.read(rows));
    batch.until.audit = record.id;
    if (!limits.gray_contents || record.revision == 0) continue;
    for (GrayContentInfo& each : gray_contents_around(db, record.target, record.revision)) {
      if (!gray_contents.emplace(each.key, each.revision).second) continue;
      batch.gray_contents.push_back({find_gray_content(db, each.key, each.revision), std::move(each.status)});
      bytes += batch.gray_contents.back().content->content.size();
    }
  }
  batch.until.audit = std::max(after, batch.newest.audit);
}

// An application or cluster that was created by a publish has its own audit record.
bool may_change_hierarchy(const FeedBatch& batch) {
  constexpr std::array<std::string_view, 4> kActions{"environment.", "application.", "cluster.", "initialize"};
  return std::ranges::any_of(batch.audits, [&](const AuditRecord& record) {
    return std::ranges::any_of(kActions, [&](std::string_view start) { return record.action.starts_with(start); });
  });
}

ConfigHierarchy read_hierarchy(Database& db) {
  return {.environments = all_environments(db),
          .applications = all_applications(db),
          .clusters = find_clusters(db, "", "")};
}

// The newest revision that is complete with this batch: a revision may have several releases and records.
Revision complete_revision(const FeedBatch& batch, Revision newest) {
  Revision complete = newest;
  if (batch.until.release < batch.newest.release && !batch.releases.empty())
    complete = std::min(complete, batch.releases.back().release->revision - 1);
  if (batch.until.audit < batch.newest.audit) {
    const auto changed = std::ranges::find_if(batch.audits.rbegin(), batch.audits.rend(),
                                              [](const AuditRecord& record) { return record.revision != 0; });
    complete = changed == batch.audits.rend() ? 0 : std::min(complete, changed->revision - 1);
  }
  return complete;
}

}  // namespace

struct ChangeFeed::Impl {
  explicit Impl(Path file) : connections(std::move(file), 1) {}
  ReaderPool connections;
};

ChangeFeed::ChangeFeed(Path file) : impl_(std::make_unique<Impl>(std::move(file))) {}
ChangeFeed::~ChangeFeed() = default;

Result<FeedBatch> ChangeFeed::read(const FeedPosition& after, const FeedLimits& limits, const Deadline& until) const {
  return guarded(impl_->connections.file(), [&]() -> Result<FeedBatch> {
    const auto db = impl_->connections.take(until);
    const Position position = read_position(*db);
    FeedBatch batch{.until = after, .newest = newest_of(*db), .cluster_id = position.cluster_id};
    const ArchiveProgress archived = read_archive_progress(*db);
    batch.forgotten = read_forgotten(*db).release;
    batch.archived = {.release = archived.release, .audit = archived.audit};
    read_releases(*db, batch, after.release, limits);
    read_audits(*db, batch, after.audit, limits);
    if (limits.hierarchy || may_change_hierarchy(batch)) batch.hierarchy = read_hierarchy(*db);
    batch.revision = complete_revision(batch, position.revision);
    return batch;
  });
}

Result<FeedNewest> ChangeFeed::newest(const Deadline& until) const {
  return guarded(impl_->connections.file(), [&]() -> Result<FeedNewest> {
    const auto db = impl_->connections.take(until);
    Position position = read_position(*db);
    const ArchiveProgress archived = read_archive_progress(*db);
    return FeedNewest{.at = newest_of(*db),
                      .cluster_id = std::move(position.cluster_id),
                      .revision = position.revision,
                      .archived = {.release = archived.release, .audit = archived.audit}};
  });
}

Result<FeedPosition> ChangeFeed::published(const std::function<Result<>(FeedRelease)>& each,
                                           const Deadline& until) const {
  return guarded(impl_->connections.file(), [&]() -> Result<FeedPosition> {
    const auto db = impl_->connections.take(until);
    Rows rows = select_releases<
        ", c.key FROM config c JOIN release ON release.id = c.release WHERE c.deleted = 0 ORDER BY c.key">(*db);
    while (rows.next())
      TRYV(each({.id = rows.number(kReleaseIdColumn), .release = read_release(*db, rows, rows.text(kReleaseColumns))}));
    return newest_of(*db);
  });
}

}  // namespace cc::state
