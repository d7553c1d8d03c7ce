// Queries for the times of access keys. All else about them is in identity::UserDirectory.

#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

Result<std::vector<KeyTimes>> Queries::key_times(Wall now) const {
  return query_committed([&](Database& db) -> Result<std::vector<KeyTimes>> {
    std::vector<KeyTimes> all;
    Rows rows = db.query(
        "SELECT id, created, expires, last_used, warned FROM access_key "
        "WHERE revoked = 0 AND (expires IS NULL OR expires > ?) ORDER BY id",
        milliseconds(now));
    while (rows.next()) {
      all.push_back({.id = rows.text(0),
                     .created = rows.time(1),
                     .expires = rows.null(2) ? std::optional<Wall>() : std::optional<Wall>(rows.time(2)),
                     .last_used = rows.time(3),
                     .warned = rows.flag(4)});
    }
    return all;
  });
}

Result<std::vector<Wall>> Queries::last_key_uses(const std::vector<std::string>& ids) const {
  return query_committed([&](Database& db) -> Result<std::vector<Wall>> {
    std::vector<Wall> times;
    times.reserve(ids.size());
    for (const std::string& id : ids) {
      Rows rows = db.query("SELECT last_used FROM access_key WHERE id = ?", id);
      times.push_back(rows.next() ? rows.time(0) : Wall{});
    }
    return times;
  });
}

}  // namespace cc::state
