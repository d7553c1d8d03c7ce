#include "store/state/feed/notification_feed.h"

#include <utility>

#include "store/state/changes/change_rows.h"
#include "store/state/cluster_clock.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/subscriptions/subscription_rows.h"
#include "store/state/tables/audit_columns.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {

NotificationFeed::NotificationFeed(Path state_file, std::size_t max_connections)
    : connections_(std::make_unique<ReaderPool>(std::move(state_file), max_connections)) {}
NotificationFeed::~NotificationFeed() = default;

Result<NotificationFeed::SubscriptionsFingerprint> NotificationFeed::read_subscriptions_fingerprint(
    const Deadline& deadline) const {
  return connections_->query(deadline, [](Database& db) -> Result<SubscriptionsFingerprint> {
    RowCursor rows = db.query("SELECT count(*), ifnull(max(revision), 0) FROM subscription");
    if (!rows.next()) return SubscriptionsFingerprint{};
    return SubscriptionsFingerprint{.subscription_count = rows.get_uint(0), .revision = rows.get_uint(1)};
  });
}

Result<std::vector<std::string>> NotificationFeed::list_team_applications(const std::string& team,
                                                                          const Deadline& deadline) const {
  return connections_->query(
      deadline, [&](Database& db) -> Result<std::vector<std::string>> { return read_team_applications(db, team); });
}

Result<std::vector<Subscription>> NotificationFeed::list_subscriptions(const Deadline& deadline) const {
  return connections_->query(deadline, [](Database& db) -> Result<std::vector<Subscription>> {
    std::vector<Subscription> found;
    RowCursor rows = db.query("SELECT " CC_SUBSCRIPTION_COLUMNS " FROM subscription ORDER BY name");
    while (rows.next())
      found.push_back(read_subscription(db, rows));
    return found;
  });
}

Result<std::vector<NotificationDelivery>> NotificationFeed::list_pending_deliveries(
    const std::string& subscription_name, const Deadline& deadline) const {
  return connections_->query(deadline, [&](Database& db) -> Result<std::vector<NotificationDelivery>> {
    std::vector<NotificationDelivery> found;
    RowCursor rows = db.query("SELECT " CC_DELIVERY_COLUMNS
                              " FROM delivery WHERE subscription = ? AND state = 'waiting' ORDER BY first",
                              subscription_name);
    while (rows.next())
      found.push_back(read_delivery(rows));
    return found;
  });
}

Result<NotificationFeed::AuditBatch> NotificationFeed::read_audit_batch(std::uint64_t after_id, std::size_t limit,
                                                                        const Deadline& deadline) const {
  return connections_->query(deadline, [&](Database& db) -> Result<AuditBatch> {
    AuditBatch changes{.last_id = after_id};
    RowCursor rows =
        db.query("SELECT " CC_AUDIT_COLUMNS " FROM audit WHERE id > ? ORDER BY id LIMIT ?", after_id, limit);
    while (rows.next())
      changes.records.push_back(kAuditTable.read(rows));
    if (!changes.records.empty()) changes.last_id = changes.records.back().id;
    changes.caught_up = changes.records.size() < limit;
    return changes;
  });
}

Result<std::uint64_t> NotificationFeed::read_latest_audit_id(const Deadline& deadline) const {
  return connections_->query(
      deadline, [](Database& db) -> Result<std::uint64_t> { return db.query_uint("SELECT max(id) FROM audit"); });
}

Result<std::uint64_t> NotificationFeed::last_audit_id_older_than(std::chrono::milliseconds age,
                                                                 const Deadline& deadline) const {
  return connections_->query(deadline, [&](Database& db) -> Result<std::uint64_t> {
    return read_cluster_clock(db).last_audit_id_older_than(age);
  });
}

Result<NotificationFeed::ConfigChange> NotificationFeed::get_config_change(const std::string& address,
                                                                           Revision revision,
                                                                           const Deadline& deadline) const {
  return connections_->query(deadline, [&](Database& db) -> Result<ConfigChange> {
    ConfigChange change;
    RowCursor rows = select_releases<
        ", newest.secret FROM config c JOIN release ON release.config = c.number JOIN release newest ON newest.id = "
        "c.release WHERE c.key = ? AND release.revision <= ? ORDER BY release.version DESC, release.id DESC LIMIT 2">(
        db, address, revision);
    while (rows.next()) {
      ReleasePtr release = read_release_or_mark(db, rows, address);
      change.is_secret = change.is_secret || release->is_secret || rows.get_bool(kReleaseColumnCount);
      if (release->revision == revision) {
        change.after = std::move(release);
      } else if (change.after && !change.before && !release->deleted) {
        change.before = std::move(release);
      }
    }
    return change;
  });
}

Result<std::optional<Change>> NotificationFeed::find_change(ChangeNumber number, const Deadline& deadline) const {
  return connections_->query(
      deadline, [&](Database& db) -> Result<std::optional<Change>> { return state::find_change(db, number); });
}

Result<std::string> NotificationFeed::get_edit_content(const Change& change, const std::string& address,
                                                       std::size_t max_bytes, const Deadline& deadline) const {
  return connections_->query(deadline, [&](Database& db) -> Result<std::string> {
    return db.query_string(
        "SELECT e.content FROM change_edit e JOIN change c ON c.number = e.change "
        "WHERE c.number = ? AND c.revision = ? AND e.key = ? AND e.size <= ?",
        change.number, change.revision, address, max_bytes);
  });
}

}  // namespace cc::state
