#include "store/state/sqlite/inspect_file.h"

#include <sqlite3.h>

#include "base/async/check_stop.h"
#include "base/system/thread_priority.h"
#include "model/encrypted_content.h"
#include "store/state/apply/apply_state.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/tables/encrypted_items.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

StateSummary read_summary(Database& database) {
  return {.schema_version = static_cast<std::int64_t>(database.query_uint("PRAGMA user_version")),
          .position = read_applied_position(database),
          .timeline = read_timeline(database),
          .config_count = database.query_uint("SELECT count(*) FROM config WHERE deleted = 0"),
          .release_count = database.query_uint("SELECT count(*) FROM release"),
          .environment_count = database.query_uint("SELECT count(*) FROM environment"),
          .application_count = database.query_uint("SELECT count(*) FROM application"),
          .draft_count = database.query_uint("SELECT count(*) FROM draft"),
          .user_count = database.query_uint("SELECT count(*) FROM user"),
          .audit_record_count =
              database.query_uint("SELECT (SELECT count(*) FROM audit) + (SELECT count(*) FROM attempt)")};
}

}  // namespace

bool operator==(const StateSummary& a, const StateSummary& b) {
  return a.position.revision == b.position.revision && a.position.cluster_id == b.position.cluster_id &&
         a.config_count == b.config_count && a.release_count == b.release_count &&
         a.environment_count == b.environment_count && a.application_count == b.application_count &&
         a.draft_count == b.draft_count && a.user_count == b.user_count && a.audit_record_count == b.audit_record_count;
}

Result<StateSummary> summarize_state(const Path& state_file) {
  return catch_sqlite_errors(state_file, [&]() -> Result<StateSummary> {
    const auto database = open_read_connection(state_file);
    database->execute_script("BEGIN");  // all queries see one state; ended by closing the connection
    TRYV(check_schema_supported(*database, state_file));
    return read_summary(*database);
  });
}

Result<AppliedPosition> read_position_from_file(const Path& state_file) {
  return catch_sqlite_errors(state_file, [&]() -> Result<AppliedPosition> {
    return read_applied_position(*open_read_connection(state_file));
  });
}

Result<Timeline> read_timeline_from_file(const Path& state_file) {
  return catch_sqlite_errors(state_file,
                             [&]() -> Result<Timeline> { return read_timeline(*open_read_connection(state_file)); });
}

Result<std::string> read_wrapped_keyring_from_file(const Path& state_file) {
  return catch_sqlite_errors(state_file, [&]() -> Result<std::string> {
    Database database(state_file, Database::OpenMode::write);
    TRYV(migrate_schema(database, state_file));
    return database.query_string("SELECT wrapped FROM keyring");
  });
}

Result<bool> drop_unused_keyring(const Path& state_file) {
  return catch_sqlite_errors(state_file, [&]() -> Result<bool> {
    Database database(state_file, Database::OpenMode::write);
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

Result<std::vector<ReleasePtr>> read_configs_from_file(const Path& state_file, const std::string& address_prefix) {
  return catch_sqlite_errors(state_file, [&]() -> Result<std::vector<ReleasePtr>> {
    Database database(state_file, Database::OpenMode::write);
    TRYV(migrate_schema(database, state_file));
    std::vector<ReleasePtr> found;
    for (RowCursor rows =
             select_releases<", c.key FROM config c JOIN release ON release.id = c.release WHERE c.deleted = 0 "
                             "AND substr(c.key, 1, length(?1)) = ?1 ORDER BY c.key">(database, address_prefix);
         rows.next();) {
      found.push_back(read_release(database, rows, rows.get_string_view(kReleaseColumnCount)));
    }
    return found;
  });
}

Result<StateSummary> verify_state(const Path& state_file, const std::stop_token& stop) {
  auto verified = catch_sqlite_errors(state_file, [&]() -> Result<StateSummary> {
    Database database(state_file, Database::OpenMode::write);
    const std::stop_callback end_query(stop, [&database] { sqlite3_interrupt(database.handle()); });
    TRYV(migrate_schema(database, state_file));
    TRYV(check_not_stopped(stop));
    if (const std::string finding = database.query_string("PRAGMA integrity_check(1)"); finding != "ok")
      return fail(errors::StateCheckFailed{.finding = finding});
    std::uint64_t read = 0;
    for_each_release(database, [&](const Release&) {  // verifies the checksums of the contents
      ++read;
      throttle_background_work();
      return true;
    });
    StateSummary contents = read_summary(database);
    if (read != contents.release_count) {
      return fail(errors::ReleasesWithoutConfig{.count = contents.release_count - read, .all = contents.release_count});
    }
    return contents;
  });
  if (!verified) TRYV(check_not_stopped(stop));  // instead of the error of the interrupted query
  return verified;
}

}  // namespace cc::state
