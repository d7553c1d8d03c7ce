#include "store/state/sqlite/identity_changes.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "store/state/tables/identity_rows.h"

namespace cc::state {
namespace {

// With more changed rows, it is quicker to load all.
constexpr std::uint64_t kMaxChangedRows = 500;

// A statement of a trigger. `name` is an expression.
std::string change_tracking_sql(std::string_view kind, std::string_view name = "''") {
  // OR IGNORE would not do: a trigger takes its conflict clause from the statement that fires it.
  return fmt::format(
      "INSERT INTO changed_identity SELECT '{0}', {1} "
      "WHERE NOT EXISTS (SELECT 1 FROM changed_identity WHERE kind = '{0}' AND name = {1});",
      kind, name);
}

}  // namespace

void install_identity_change_triggers(Database& database) {
  std::string sql =
      "CREATE TEMP TABLE changed_identity (kind TEXT, name TEXT, PRIMARY KEY (kind, name)) WITHOUT ROWID;"
      "INSERT INTO changed_identity VALUES ('all', '');";
  int number = 0;
  const auto on = [&](std::string_view event, std::string_view table, std::string_view when,
                      const std::string& statements) {
    sql += fmt::format("CREATE TEMP TRIGGER identity_{} BEFORE {} ON main.{} WHEN {} BEGIN {} END;", ++number, event,
                       table, when, statements);
  };
  const auto track = [&](std::string_view table, std::string_view kind, std::string_view column = {},
                         std::string_view update_when = "true") {
    const auto track_row = [&](std::string_view row) {
      return column.empty() ? change_tracking_sql(kind) : change_tracking_sql(kind, fmt::format("{}.{}", row, column));
    };
    on("INSERT", table, "true", track_row("new"));
    on("UPDATE", table, update_when, track_row("old") + track_row("new"));
    on("DELETE", table, "true", track_row("old"));
  };
  track("user", "user", "name");
  track("role_grant", "user", "user");
  // A key's last use is not part of IdentityData, and does not change its revision.
  track("access_key", "key", "id", "old.last_used = new.last_used OR old.revision <> new.revision");
  track("revoked_token", "tokens");
  for (const auto* table : {"environment", "team", "team_member", "team_grant", "team_rule", "token_key"})
    track(table, "all");
  // Most applications are created by their first publish.
  constexpr std::string_view kIsPlain =
      "(new.team || new.readers || new.config_teams || new.anonymous_read || new.shared_secrets = '' "
      "AND NOT EXISTS (SELECT 1 FROM application WHERE name = new.name))";
  on("INSERT", "application", kIsPlain, change_tracking_sql("application", "new.name"));
  on("INSERT", "application", fmt::format("NOT {}", kIsPlain), change_tracking_sql("all"));
  on("UPDATE", "application", "true", change_tracking_sql("all"));
  on("DELETE", "application", "true", change_tracking_sql("all"));
  database.execute_script(sql);
}

Result<IdentityUpdate> take_identity_changes(Database& database, bool force_full_reload) {
  IdentityUpdate update{.is_full_reload = force_full_reload};
  std::set<std::string> keys;
  for (RowCursor rows = database.query("SELECT kind, name FROM changed_identity"); rows.next();) {
    const std::string_view kind = rows.get_string_view(0);
    if (kind == "user") update.changed_user_names.push_back(rows.get_string(1));
    if (kind == "key") keys.insert(rows.get_string(1));
    if (kind == "application") update.new_applications.push_back(rows.get_string(1));
    if (kind == "tokens") update.revoked_tokens_changed = true;
    if (kind == "all") update.is_full_reload = true;
  }
  // Also reload the access keys of changed users, because a key's permissions can depend on its creator's.
  for (const std::string& user : update.changed_user_names) {
    for (RowCursor rows = database.query("SELECT id FROM access_key WHERE created_by = ? AND revoked = 0", user);
         rows.next();)
      keys.insert(rows.get_string(0));
  }
  update.changed_access_key_ids.assign(keys.begin(), keys.end());
  if (update.changed_user_names.size() + keys.size() + update.new_applications.size() > kMaxChangedRows)
    update.is_full_reload = true;
  if (update.is_full_reload) {
    TRY(update.data, load_identity_data(database));
  } else {
    TRY(update.data.users, load_users(database, update.changed_user_names));
    update.data.access_keys = load_access_keys(database, update.changed_access_key_ids);
    if (update.revoked_tokens_changed) update.data.revoked_tokens = load_revoked_tokens(database);
  }
  database.execute("DELETE FROM changed_identity");
  return update;
}

}  // namespace cc::state
