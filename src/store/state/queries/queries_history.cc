// Finds history that nodes no longer need to keep.
#include <algorithm>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/apply_state.h"
#include "store/state/cluster_clock.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/tables/mapping_rows.h"

namespace cc::state {
namespace {

// Maximum additional retention of records that are not delivered yet.
constexpr std::chrono::hours kMaxUndeliveredRetention{24 * 30};

// All subscriptions have processed the audit records up to this id.
std::uint64_t last_notified_audit_id(Database& db) {
  RowCursor rows = db.query("SELECT min(position) FROM subscription");
  return rows.next() && !rows.is_null(0) ? rows.get_uint(0) : ArchiveProgress::kMaxRowId;
}

// `expired_revision`: revisions up to this one are older than RetentionPolicy::history_ttl.
void collect_purgeable_releases(Database& db, const Queries::RetentionPolicy& policy, Revision expired_revision,
                                std::size_t limit, const std::string& from, Queries::PurgeCandidates& found) {
  constexpr std::uint64_t kMaxConfigsPerScan = 5000;
  const std::uint64_t archived = found.archive_progress.max_purgeable_release_id();
  const auto add = [&](RowCursor rows) {
    while (found.release_ids.size() + found.tombstone_ids.size() < limit && rows.next()) {
      if (rows.get_uint(0) <= archived) found.release_ids.push_back(rows.get_uint(0));
    }
  };
  RowCursor configs =
      db.query("SELECT key, number, version, release, deleted FROM config WHERE key >= ? ORDER BY key", from);
  for (std::uint64_t count = 0; configs.next(); ++count) {
    if (count == kMaxConfigsPerScan) {
      found.next_start_address = configs.get_string(0);
      return;
    }
    const std::uint64_t config = configs.get_uint(1), release_number = configs.get_uint(2),
                        latest = configs.get_uint(3);
    // Releases below this ID are purged. Count releases instead of subtracting numbers, because a restore skips
    // numbers.
    std::uint64_t first_retained = 0;
    if (release_number > policy.max_releases_per_config) {
      first_retained = db.query_uint(
          "SELECT min(id) FROM release WHERE config = ?1 AND version <= ?3 "
          "AND EXISTS (SELECT 1 FROM release WHERE config = ?1 AND version <= ?3 - ?2) "
          "GROUP BY version ORDER BY version DESC LIMIT 1 OFFSET ?2 - 1",
          config, policy.max_releases_per_config, release_number);
    }
    // Keep the latest expired release: it was still published at the start of the retention period.
    if (expired_revision != 0 && config != latest) {
      RowCursor rows =
          db.query("SELECT id, revision FROM release WHERE config = ? ORDER BY version, id LIMIT ?", config, limit + 1);
      while (rows.next() && rows.get_uint(1) <= expired_revision)
        first_retained = std::max(first_retained, rows.get_uint(0));
    }
    if (first_retained != 0)
      add(db.query("SELECT id FROM release WHERE config = ? AND id < ? ORDER BY version, id", config, first_retained));
    if (found.release_ids.size() + found.tombstone_ids.size() == limit) {
      found.next_start_address = configs.get_string(0);
      return;
    }
    if (configs.get_bool(4) && latest <= archived &&
        db.has_row(
            "SELECT 1 FROM config c CROSS JOIN release r ON r.id = c.release WHERE c.number = ? AND r.revision <= ? "
            "AND r.id < (SELECT max(id) FROM release) AND " CC_CAN_PURGE_CONFIG,
            config, expired_revision))
      found.tombstone_ids.push_back(latest);
  }
}

}  // namespace

Result<PurgeWatermark> Queries::get_purge_watermark() const {
  return query([](Database& db) -> Result<PurgeWatermark> { return read_purge_watermark(db); });
}

Result<std::uint64_t> Queries::get_first_release_id(const ConfigAddress& address) const {
  return query([&](Database& db) -> Result<std::uint64_t> {
    // The number of a config is the id of its first release.
    RowCursor rows = db.query("SELECT number FROM config WHERE key = ?", address.to_string());
    const std::uint64_t after_purged = read_purge_watermark(db).release_id + 1;
    return rows.next() ? std::min(rows.get_uint(0), after_purged) : after_purged;
  });
}

Result<Queries::PurgeCandidates> Queries::find_purge_candidates(const RetentionPolicy& policy, Timestamp now,
                                                                std::size_t limit,
                                                                const std::string& start_address) const {
  return query_committed([&](Database& db) -> Result<PurgeCandidates> {
    const ClusterClock ages = read_cluster_clock(db);
    PurgeCandidates found{.archive_progress = read_archive_progress(db), .cluster_uptime = ages.uptime()};
    const Revision expired_revision = ages.last_revision_older_than(policy.history_ttl);
    collect_purgeable_releases(db, policy, expired_revision, limit, start_address, found);
    if (start_address.empty()) {
      found.change_numbers = db.query_column<std::vector<ChangeNumber>>(
          "SELECT number FROM change INDEXED BY change_without_releases WHERE state_revision <= max(?, ifnull((SELECT "
          "state_revision FROM change INDEXED BY change_without_releases WHERE first_release = 0 AND NOT active ORDER "
          "BY state_revision DESC LIMIT 1 OFFSET ?), 0)) AND " CC_CAN_PURGE_CHANGE " ORDER BY number LIMIT ?",
          expired_revision, policy.max_changes_without_releases, limit);
    }
    {
      RowCursor rows = db.query(
          "SELECT id FROM audit WHERE id <= ?1 AND id < (SELECT max(id) FROM audit) UNION ALL "
          "SELECT id FROM attempt WHERE id <= ?1 AND id < (SELECT max(id) FROM attempt) "
          "ORDER BY id LIMIT ?2",
          std::min({found.archive_progress.max_purgeable_audit_id(), ages.last_audit_id_older_than(policy.audit_ttl),
                    std::max(last_notified_audit_id(db),
                             ages.last_audit_id_older_than(policy.audit_ttl + kMaxUndeliveredRetention))}),
          limit);
      while (rows.next())
        found.max_audit_id = rows.get_uint(0);
    }
    // Expiry is checked by this node's clock, the age by the cluster's clock.
    {
      RowCursor rows = db.query("SELECT id, revision FROM revoked_token WHERE expires < ? ORDER BY revision LIMIT ?",
                                to_unix_ms(now), limit);
      while (rows.next()) {
        if (ages.revision_age(rows.get_uint(1)) > policy.revoked_token_ttl)
          found.revoked_token_ids.push_back(rows.get_string(0));
      }
    }
    RowCursor rows = db.query(
        "SELECT id, revision, revoked, expires - created FROM access_key WHERE revoked = 1 OR expires <= ? "
        "ORDER BY revision DESC, id",
        to_unix_ms(now));
    for (std::uint64_t newer = 0; found.access_key_ids.size() < limit && rows.next(); ++newer) {
      const bool is_revoked = rows.get_bool(2);
      const bool lived =
          is_revoked || ages.revision_age(rows.get_uint(1)).count() >= static_cast<std::int64_t>(rows.get_uint(3));
      if (lived && (newer >= policy.max_inactive_access_keys || (is_revoked && rows.get_uint(1) <= expired_revision)))
        found.access_key_ids.push_back(rows.get_string(0));
    }
    return found;
  });
}

Result<std::vector<NameMappingChange>> Queries::list_name_mapping_changes() const {
  return query([&](Database& db) -> Result<std::vector<NameMappingChange>> {
    std::vector<NameMappingChange> changes;
    for (RowCursor rows = db.query("SELECT revision, time, kind, name, old_target FROM mapping_change ORDER BY id");
         rows.next();) {
      TRY(const NameMappingKind kind, parse_mapping_kind(rows.get_string_view(2)));
      changes.push_back({rows.get_uint(0),
                         rows.get_timestamp(1),
                         {.kind = kind, .name = rows.get_string(3), .target = rows.get_string(4)}});
    }
    return changes;
  });
}

Result<Queries::RestoredBackup> Queries::get_restored_backup(Revision restore_revision) const {
  return query([&](Database& db) -> Result<RestoredBackup> {
    RowCursor rows = db.query("SELECT backup_revision, backup_time FROM restore WHERE revision = ?", restore_revision);
    return rows.next() ? RestoredBackup{rows.get_uint(0), rows.get_timestamp(1)} : RestoredBackup{};
  });
}

}  // namespace cc::state
