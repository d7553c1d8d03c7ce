// Finds history that nodes no longer need to keep.
#include <algorithm>

#include "store/state/apply/apply_cursor.h"
#include "store/state/apply/mapping_rows.h"
#include "store/state/cluster_clock.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

// Maximum additional retention of records that are not delivered yet.
constexpr std::chrono::hours kKeptForSubscribers{24 * 30};

// All subscriptions have processed the audit records up to this id.
std::uint64_t notified_until(Database& db) {
  Rows rows = db.query("SELECT min(position) FROM subscription");
  return rows.next() && !rows.null(0) ? rows.number(0) : ArchiveProgress::kAll;
}

}  // namespace

Result<Queries::Forgettable> Queries::forgettable(const Keep& keep, Wall now, std::size_t limit) const {
  return query_committed([&](Database& db) -> Result<Forgettable> {
    const ClusterClock ages = read_cluster_clock(db);
    Forgettable found{.archived = read_archive_progress(db), .elapsed = ages.now()};
    {
      // CROSS JOIN: starts with the configs, few of which have so many releases. Otherwise SQLite would read all
      // releases. Versions are counted, because a restore skips some; EXISTS saves that for most configs.
      Rows rows = db.query(
          "SELECT r.id FROM config c CROSS JOIN release r ON r.config = c.number AND r.version <= "
          "(SELECT version FROM release WHERE config = c.number "
          "GROUP BY version ORDER BY version DESC LIMIT 1 OFFSET ?1) WHERE c.version > ?1 "
          "AND EXISTS (SELECT 1 FROM release WHERE config = c.number AND version <= c.version - ?1) "
          "AND r.id <> c.release AND r.id <= ?2 LIMIT ?3",
          keep.versions, found.archived.forgettable_release(), limit);
      while (rows.next())
        found.releases.push_back(rows.number(0));
    }
    {
      Rows rows = db.query(
          "SELECT id FROM audit WHERE id <= ?1 AND id < (SELECT max(id) FROM audit) UNION ALL "
          "SELECT id FROM attempt WHERE id <= ?1 AND id < (SELECT max(id) FROM attempt) "
          "ORDER BY id LIMIT ?2",
          std::min({found.archived.forgettable_audit(), ages.audit_older_than(keep.audit),
                    std::max(notified_until(db), ages.audit_older_than(keep.audit + kKeptForSubscribers))}),
          limit);
      while (rows.next())
        found.audit_until = rows.number(0);
    }
    // Expiry is checked by this node's clock, the age by the cluster's clock.
    {
      Rows rows = db.query("SELECT id, revision FROM revoked_token WHERE expires < ? ORDER BY revision LIMIT ?",
                           milliseconds(now), limit);
      while (rows.next()) {
        if (ages.age_of(rows.number(1)) > keep.tokens) found.tokens.push_back(rows.text(0));
      }
    }
    Rows rows = db.query(
        "SELECT id, revision, revoked, expires - created FROM access_key WHERE revoked = 1 OR expires <= ? "
        "ORDER BY revision DESC, id LIMIT ? OFFSET ?",
        milliseconds(now), limit, keep.ended_keys);
    while (rows.next()) {
      const bool lived =
          rows.flag(2) || ages.age_of(rows.number(1)).count() >= static_cast<std::int64_t>(rows.number(3));
      if (lived) found.keys.push_back(rows.text(0));
    }
    return found;
  });
}

Result<std::vector<MappingChange>> Queries::mapping_changes() const {
  return query([&](Database& db) -> Result<std::vector<MappingChange>> {
    std::vector<MappingChange> all;
    for (Rows rows = db.query("SELECT revision, time, kind, name, old_target FROM mapping_change ORDER BY id");
         rows.next();) {
      TRY(const MappingKind kind, parse_mapping_kind(rows.view(2)));
      all.push_back({rows.number(0), rows.time(1), {.kind = kind, .name = rows.text(3), .target = rows.text(4)}});
    }
    return all;
  });
}

Result<Queries::RestoredBackup> Queries::restored_backup(Revision restore) const {
  return query([&](Database& db) -> Result<RestoredBackup> {
    Rows rows = db.query("SELECT backup_revision, backup_time FROM restore WHERE revision = ?", restore);
    return rows.next() ? RestoredBackup{rows.number(0), rows.time(1)} : RestoredBackup{};
  });
}

}  // namespace cc::state
