#include "store/state/sqlite/inspect_file.h"

#include <sqlite3.h>

#include "base/async/check_stop.h"
#include "base/system/thread_priority.h"
#include "model/encrypted_content.h"
#include "store/state/apply/apply_cursor.h"
#include "store/state/tables/encrypted_items.h"
#include "store/state/tables/release_rows.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {
namespace {

StateSummary read_summary(Database& database) {
  return {.schema_version = static_cast<std::int64_t>(database.query_uint("PRAGMA user_version")),
          .position = read_position(database),
          .timeline = read_timeline(database),
          .configs = database.query_uint("SELECT count(*) FROM config WHERE deleted = 0"),
          .releases = database.query_uint("SELECT count(*) FROM release"),
          .environments = database.query_uint("SELECT count(*) FROM environment"),
          .applications = database.query_uint("SELECT count(*) FROM application"),
          .drafts = database.query_uint("SELECT count(*) FROM draft"),
          .users = database.query_uint("SELECT count(*) FROM user"),
          .audit_records = database.query_uint("SELECT (SELECT count(*) FROM audit) + (SELECT count(*) FROM attempt)")};
}

}  // namespace

bool operator==(const StateSummary& a, const StateSummary& b) {
  return a.position.revision == b.position.revision && a.position.cluster_id == b.position.cluster_id &&
         a.configs == b.configs && a.releases == b.releases && a.environments == b.environments &&
         a.applications == b.applications && a.drafts == b.drafts && a.users == b.users &&
         a.audit_records == b.audit_records;
}

Result<StateSummary> summarize_state(const Path& file) {
  return catch_sqlite_errors(file, [&]() -> Result<StateSummary> {
    const auto database = open_reader(file);
    database->execute_script("BEGIN");  // all queries see one state; ended by closing the connection
    TRYV(check_schema(*database, file));
    return read_summary(*database);
  });
}

Result<Position> read_file_position(const Path& file) {
  return catch_sqlite_errors(file, [&]() -> Result<Position> { return read_position(*open_reader(file)); });
}

Result<Timeline> read_file_timeline(const Path& file) {
  return catch_sqlite_errors(file, [&]() -> Result<Timeline> { return read_timeline(*open_reader(file)); });
}

Result<std::string> read_file_keyring(const Path& file) {
  return catch_sqlite_errors(file, [&]() -> Result<std::string> {
    Database database(file, Database::OpenMode::write);
    TRYV(migrate(database, file));
    Rows rows = database.query("SELECT wrapped FROM keyring");
    return rows.next() ? rows.get_string(0) : std::string();
  });
}

Result<bool> drop_unused_keyring(const Path& file) {
  return catch_sqlite_errors(file, [&]() -> Result<bool> {
    Database database(file, Database::OpenMode::write);
    bool used = false;
    TRYV(visit_encrypted_items(database, [&](const EncryptedItem& item) {
      used = used || (item.kind != EncryptedItem::Kind::password && item.kind != EncryptedItem::Kind::access_key);
      return Result<>();
    }));
    if (used) return false;
    database.execute_script(
        "UPDATE keyring SET wrapped = x''; UPDATE user SET password_hash = x''; UPDATE access_key SET sealed = x''");
    return true;
  });
}

Result<std::vector<ReleasePtr>> read_file_configs(const Path& file, const std::string& prefix) {
  return catch_sqlite_errors(file, [&]() -> Result<std::vector<ReleasePtr>> {
    Database database(file, Database::OpenMode::write);
    TRYV(migrate(database, file));
    std::vector<ReleasePtr> found;
    for (Rows rows = select_releases<", c.key FROM config c JOIN release ON release.id = c.release WHERE c.deleted = 0 "
                                     "AND substr(c.key, 1, length(?1)) = ?1 ORDER BY c.key">(database, prefix);
         rows.next();) {
      found.push_back(read_release(database, rows, rows.get_view(kReleaseColumnCount)));
    }
    return found;
  });
}

Result<StateSummary> verify_state(const Path& file, const std::stop_token& stop) {
  auto verified = catch_sqlite_errors(file, [&]() -> Result<StateSummary> {
    Database database(file, Database::OpenMode::write);
    const std::stop_callback end_query(stop, [&database] { sqlite3_interrupt(database.handle()); });
    TRYV(migrate(database, file));
    TRYV(check_not_stopped(stop));
    if (Rows rows = database.query("PRAGMA integrity_check(1)"); !rows.next() || rows.get_view(0) != "ok")
      return fail(errors::StateCheckFailed{.finding = rows.get_string(0)});
    std::uint64_t read = 0;
    for_each_release(database, [&](const Release&) {  // verifies the checksums of the contents
      ++read;
      throttle_background_work();
      return true;
    });
    StateSummary contents = read_summary(database);
    if (read != contents.releases) {
      return fail(errors::ReleasesWithoutConfig{.count = contents.releases - read, .all = contents.releases});
    }
    return contents;
  });
  if (!verified) TRYV(check_not_stopped(stop));  // instead of the error of the interrupted query
  return verified;
}

}  // namespace cc::state
