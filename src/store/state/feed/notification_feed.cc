#include "store/state/feed/notification_feed.h"

#include <utility>

#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/cluster_clock.h"
#include "store/state/queries/read_audit.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/subscriptions/read_subscriptions.h"

namespace cc::state {

struct NotificationFeed::Impl {
  Impl(Path file, std::size_t limit) : connections(std::move(file), limit) {}

  template <class Question>
  auto query(const Deadline& until, const Question& question) -> decltype(question(std::declval<Database&>())) {
    return guarded(connections.file(), [&] {
      const auto db = connections.take(until);
      return question(*db);
    });
  }

  ReaderPool connections;
};

NotificationFeed::NotificationFeed(Path file, std::size_t connections)
    : impl_(std::make_unique<Impl>(std::move(file), connections)) {}
NotificationFeed::~NotificationFeed() = default;

Result<NotificationFeed::Generation> NotificationFeed::generation(const Deadline& until) const {
  return impl_->query(until, [](Database& db) -> Result<Generation> {
    Rows rows = db.query("SELECT count(*), ifnull(max(revision), 0) FROM subscription");
    if (!rows.next()) return Generation{};
    return Generation{.count = rows.number(0), .revision = rows.number(1)};
  });
}

Result<std::vector<Subscription>> NotificationFeed::subscriptions(const Deadline& until) const {
  return impl_->query(until, [](Database& db) -> Result<std::vector<Subscription>> {
    std::vector<Subscription> found;
    Rows rows = db.query("SELECT " CC_SUBSCRIPTION_COLUMNS " FROM subscription ORDER BY name");
    while (rows.next())
      found.push_back(read_subscription(db, rows));
    return found;
  });
}

Result<std::vector<Delivery>> NotificationFeed::waiting(const std::string& subscription, const Deadline& until) const {
  return impl_->query(until, [&](Database& db) -> Result<std::vector<Delivery>> {
    std::vector<Delivery> found;
    Rows rows = db.query("SELECT " CC_DELIVERY_COLUMNS
                         " FROM delivery WHERE subscription = ? AND state = 'waiting' ORDER BY first",
                         subscription);
    while (rows.next())
      found.push_back(read_delivery(rows));
    return found;
  });
}

Result<NotificationFeed::Changes> NotificationFeed::changes(std::uint64_t after, std::size_t limit,
                                                            const Deadline& until) const {
  return impl_->query(until, [&](Database& db) -> Result<Changes> {
    Changes changes{.until = after};
    Rows rows = db.query("SELECT " CC_AUDIT_COLUMNS " FROM audit WHERE id > ? ORDER BY id LIMIT ?", after, limit);
    while (rows.next())
      changes.records.push_back(kAuditTable.read(rows));
    if (!changes.records.empty()) changes.until = changes.records.back().id;
    changes.all = changes.records.size() < limit;
    return changes;
  });
}

Result<std::uint64_t> NotificationFeed::newest(const Deadline& until) const {
  return impl_->query(until,
                      [](Database& db) -> Result<std::uint64_t> { return db.number("SELECT max(id) FROM audit"); });
}

Result<std::uint64_t> NotificationFeed::older_than(std::chrono::milliseconds age, const Deadline& until) const {
  return impl_->query(
      until, [&](Database& db) -> Result<std::uint64_t> { return read_cluster_clock(db).audit_older_than(age); });
}

Result<NotificationFeed::ConfigChange> NotificationFeed::config_change(const std::string& key, Revision revision,
                                                                       const Deadline& until) const {
  return impl_->query(until, [&](Database& db) -> Result<ConfigChange> {
    ConfigChange change;
    Rows rows = select_releases<
        ", newest.secret FROM config c JOIN release ON release.config = c.number JOIN release newest ON newest.id = "
        "c.release WHERE c.key = ? AND release.revision <= ? ORDER BY release.version DESC, release.id DESC LIMIT 2">(
        db, key, revision);
    while (rows.next()) {
      ReleasePtr release = read_release(db, rows, key);
      change.secret = change.secret || release->secret || rows.flag(kReleaseColumns);
      if (release->revision == revision) {
        change.after = std::move(release);
      } else if (change.after && !change.before && !release->deleted) {
        change.before = std::move(release);
      }
    }
    return change;
  });
}

Result<std::optional<ChangeRequest>> NotificationFeed::change_request(std::uint64_t number,
                                                                      const Deadline& until) const {
  return impl_->query(until, [&](Database& db) -> Result<std::optional<ChangeRequest>> {
    Rows rows = db.query("SELECT " CC_CHANGE_REQUEST_COLUMNS " FROM change_request WHERE number = ?", number);
    if (!rows.next()) return std::nullopt;
    return read_change_request(rows, read_change_request_body(rows));
  });
}

Result<std::string> NotificationFeed::proposed_content(const ChangeRequest& request, const std::string& key,
                                                       std::size_t largest, const Deadline& until) const {
  return impl_->query(until, [&](Database& db) -> Result<std::string> {
    Rows rows = db.query(
        "SELECT c.content FROM change_content c JOIN change_request r ON r.number = c.request "
        "WHERE r.number = ? AND r.revision = ? AND c.key = ? AND length(c.content) <= ?",
        request.number, request.revision, key, largest);
    return rows.next() ? rows.text(0) : std::string();
  });
}

}  // namespace cc::state
