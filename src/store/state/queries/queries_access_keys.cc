// Queries for the times of access keys. All else about them is in identity::UserDirectory.

#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

Result<std::vector<AccessKeyTimes>> Queries::list_access_key_times(Timestamp now) const {
  return query_committed([&](Database& db) -> Result<std::vector<AccessKeyTimes>> {
    std::vector<AccessKeyTimes> times;
    RowCursor rows = db.query(
        "SELECT id, created, expires, last_used, warned FROM access_key "
        "WHERE revoked = 0 AND (expires IS NULL OR expires > ?) ORDER BY id",
        to_unix_ms(now));
    while (rows.next()) {
      times.push_back(
          {.id = rows.get_string(0),
           .created_at = rows.get_timestamp(1),
           .expires_at = rows.is_null(2) ? std::optional<Timestamp>() : std::optional<Timestamp>(rows.get_timestamp(2)),
           .last_used_at = rows.get_timestamp(3),
           .expiry_warning_sent = rows.get_bool(4)});
    }
    return times;
  });
}

Result<std::vector<Timestamp>> Queries::get_access_key_last_used_times(const std::vector<std::string>& ids) const {
  return query_committed([&](Database& db) -> Result<std::vector<Timestamp>> {
    std::vector<Timestamp> times;
    times.reserve(ids.size());
    for (const std::string& id : ids) {
      RowCursor rows = db.query("SELECT last_used FROM access_key WHERE id = ?", id);
      times.push_back(rows.next() ? rows.get_timestamp(0) : Timestamp{});
    }
    return times;
  });
}

}  // namespace cc::state
