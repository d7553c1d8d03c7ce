#include "store/state/sqlite/identity_changes.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "store/state/tables/environment_rows.h"
#include "store/state/tables/identity_rows.h"
#include "store/state/tables/team_rows.h"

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

// Adds, replaces or removes the records with these names. `records` are sorted by name.
template <class Record>
void reload_named_records(Database& database, std::vector<Record>& records, const std::vector<std::string>& names,
                          std::optional<Record> (*find)(Database&, const std::string&)) {
  for (const std::string& name : names) {
    const auto position = std::ranges::lower_bound(records, name, {}, &Record::name);
    const bool is_known = position != records.end() && position->name == name;
    if (std::optional<Record> current = find(database, name); !current) {
      if (is_known) records.erase(position);
    } else if (is_known) {
      *position = *std::move(current);
    } else {
      records.insert(position, *std::move(current));
    }
  }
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
  track("environment", "all");
  track("token_key", "all");
  track("team", "team", "name");
  track("team_member", "team", "team");
  track("team_grant", "team", "holder");
  track("team_rule", "team", "team");
  // Most applications are created by their first publish.
  constexpr std::string_view kIsPlain =
      "(new.team || new.readers || new.config_teams || new.anonymous_read || new.shared_secrets = '' "
      "AND NOT EXISTS (SELECT 1 FROM application WHERE name = new.name))";
  on("INSERT", "application", kIsPlain, change_tracking_sql("plain application", "new.name"));
  on("INSERT", "application", fmt::format("NOT {}", kIsPlain), change_tracking_sql("application", "new.name"));
  on("UPDATE", "application", "true",
     change_tracking_sql("application", "old.name") + change_tracking_sql("application", "new.name"));
  on("DELETE", "application", "true", change_tracking_sql("application", "old.name"));
  database.execute_script(sql);
}

Result<IdentityUpdate> IdentityChanges::take(Database& database, bool force_full_reload) {
  IdentityUpdate update;
  bool is_all_changed = force_full_reload || !is_loaded_;
  std::vector<std::string> teams, applications;
  std::set<std::string> keys;
  for (RowCursor rows = database.query("SELECT kind, name FROM changed_identity"); rows.next();) {
    const std::string_view kind = rows.get_string_view(0);
    if (kind == "user") update.changed_user_names.push_back(rows.get_string(1));
    if (kind == "key") keys.insert(rows.get_string(1));
    if (kind == "plain application") update.new_applications.push_back(rows.get_string(1));
    if (kind == "application") applications.push_back(rows.get_string(1));
    if (kind == "team") teams.push_back(rows.get_string(1));
    if (kind == "tokens") update.revoked_tokens_changed = true;
    if (kind == "all") is_all_changed = true;
  }
  // Also reload the access keys of changed users, because a key's permissions can depend on its creator's.
  for (const std::string& user : update.changed_user_names) {
    for (RowCursor rows = database.query("SELECT id FROM access_key WHERE created_by = ? AND revoked = 0", user);
         rows.next();)
      keys.insert(rows.get_string(0));
  }
  update.changed_access_key_ids.assign(keys.begin(), keys.end());
  if (is_all_changed || update.changed_user_names.size() + keys.size() + update.new_applications.size() +
                                applications.size() + teams.size() >
                            kMaxChangedRows) {
    update.is_full_reload = true;
    applications_ = load_applications(database);
    teams_ = load_teams(database);
    is_loaded_ = true;
  } else {
    update.is_full_reload = !teams.empty() || !applications.empty();
    reload_named_records(database, applications_, update.new_applications, find_application);
    reload_named_records(database, applications_, applications, find_application);
    reload_named_records(database, teams_, teams, find_team);
  }
  if (update.is_full_reload) {
    TRY(update.data, load_identity_data(database, applications_, teams_));
  } else {
    TRY(update.data.users, load_users(database, update.changed_user_names));
    update.data.access_keys = load_access_keys(database, update.changed_access_key_ids);
    if (update.revoked_tokens_changed) update.data.revoked_tokens = load_revoked_tokens(database);
  }
  database.execute("DELETE FROM changed_identity");
  return update;
}

}  // namespace cc::state
