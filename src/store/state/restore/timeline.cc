#include "store/state/restore/timeline.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

Timeline read_timeline(Database& database) {
  Timeline timeline;
  for (RowCursor rows = database.query("SELECT id, ended FROM timeline ORDER BY number"); rows.next();)
    timeline.ancestors.push_back({.id = rows.get_string(0), .ended_at = rows.get_timestamp(1)});
  if (timeline.ancestors.empty()) return timeline;
  timeline.id = std::move(timeline.ancestors.back().id);
  timeline.ancestors.pop_back();
  return timeline;
}

void start_timeline_after_restore(Database& database, Timestamp backup_time) {
  if (read_timeline(database).id.empty()) return;  // nothing has happened since the last restore
  database.execute("UPDATE timeline SET ended = ? WHERE number = (SELECT max(number) FROM timeline)",
                   to_unix_ms(backup_time));
  database.execute("INSERT INTO timeline (id, ended) VALUES ('', 0)");
}

std::string assign_timeline_id(Database& database, std::string_view first_command, Timestamp now) {
  constexpr std::size_t kDigits = 12;
  std::string id = sha256_hex(first_command).substr(0, kDigits);
  database.execute("UPDATE timeline SET id = ? WHERE id = ''", id);
  database.execute("UPDATE timeline SET ended = max(ended, ?) WHERE number = (SELECT max(number) - 1 FROM timeline)",
                   to_unix_ms(now));
  return id;
}

}  // namespace cc::state
