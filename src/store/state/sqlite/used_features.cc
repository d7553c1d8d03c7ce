#include "store/state/sqlite/used_features.h"

#include <string_view>

#include "store/state/sqlite/database.h"
#include "store/state/sqlite/migrations.h"

namespace cc::state {

Result<std::vector<UsedFeature>> read_used_features_from_file(const Path& state_file) {
  return catch_sqlite_errors(state_file, [&]() -> Result<std::vector<UsedFeature>> {
    Database db(state_file, Database::OpenMode::write);
    TRYV(migrate_schema(db, state_file));
    std::vector<UsedFeature> used;
    // Each query returns the name of one object that uses the feature, or NULL.
    const auto add = [&](std::string_view name, RowCursor row) {
      if (row.next() && !row.get_string_view(0).empty()) used.push_back({std::string(name), row.get_string(0)});
    };
    add("Gray releases", db.query("SELECT min(environment || '/' || application) FROM change WHERE name <> ''"));
    add("Steps", db.query("SELECT min(name) FROM (SELECT name FROM environment WHERE steps <> '' "
                          "UNION SELECT environment FROM team_rule WHERE steps <> '' "
                          "UNION SELECT environment FROM change WHERE steps <> '')"));
    add("Production without steps", db.query("SELECT min(name) FROM environment WHERE production AND steps = ''"));
    add("Access keys that write",
        db.query("SELECT min(iif(name = '', id, name)) FROM access_key WHERE NOT revoked AND role <> 'viewer'"));
    add("Pipelines", db.query("SELECT min(environment || '/' || application) FROM change WHERE pipeline <> ''"));
    add("Promotions", db.query("SELECT min(key) FROM promotion"));
    add("Teams", db.query("SELECT min(name) FROM team"));
    add("Single sign-on", db.query("SELECT min(name) FROM user WHERE account <> ''"));
    add("Notifications", db.query("SELECT min(name) FROM subscription"));
    return used;
  });
}

}  // namespace cc::state
