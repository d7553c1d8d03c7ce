#include "store/state/sqlite/timeline.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

Timeline read_timeline(Database& database) {
  Timeline timeline;
  for (Rows rows = database.query("SELECT id, ended FROM timeline ORDER BY number"); rows.next();)
    timeline.earlier.push_back({.id = rows.text(0), .ended = rows.time(1)});
  if (timeline.earlier.empty()) return timeline;
  timeline.id = std::move(timeline.earlier.back().id);
  timeline.earlier.pop_back();
  return timeline;
}

void begin_timeline(Database& database, Wall made) {
  if (read_timeline(database).id.empty()) return;  // nothing has happened since the last restore
  database.run("UPDATE timeline SET ended = ? WHERE number = (SELECT max(number) FROM timeline)", milliseconds(made));
  database.run("INSERT INTO timeline (id, ended) VALUES ('', 0)");
}

std::string name_timeline(Database& database, std::string_view command, Wall now) {
  constexpr std::size_t kDigits = 12;
  std::string id = sha256_hex(command).substr(0, kDigits);
  database.run("UPDATE timeline SET id = ? WHERE id = ''", id);
  database.run("UPDATE timeline SET ended = max(ended, ?) WHERE number = (SELECT max(number) - 1 FROM timeline)",
               milliseconds(now));
  return id;
}

}  // namespace cc::state
