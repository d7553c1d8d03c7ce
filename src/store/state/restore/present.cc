#include "store/state/restore/present.h"

#include <algorithm>
#include <array>
#include <memory>
#include <new>

#include <SQLiteCpp/Statement.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sqlite3.h>

#include "base/compression.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/changes/change_users.h"
#include "store/state/schemas/schema_rows.h"
#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

// Every other table belongs to the contents, and comes from the backup.
constexpr auto kPresentTables = std::to_array<std::string_view>(
    {"user", "role_grant", "team", "team_member", "team_grant", "team_rule", "access_key", "revoked_token", "token_key",
     "environment", "application", "json_schema", "environment_keys", "subscription", "delivery", "journal_position",
     "elapsed"});
constexpr auto kAuditTables = std::to_array<std::string_view>({"audit", "attempt"});

// What the present says about the contents. ?1 is the revision of the backup.
struct DerivedTable {
  std::string_view name, query;
};
constexpr auto kDerivedTables = std::to_array<DerivedTable>({
    // The audit log also knows a secret config that was deleted and purged, and one whose encrypted values the restore
    // of
    // an older backup has taken back. Which keys those had is unknown, so the whole config counts as secret.
    {"secret_config",
     "SELECT c.key AS key FROM config c JOIN release r ON r.id = c.release WHERE r.secret AND r.revision > ?1 UNION "
     "SELECT target FROM audit WHERE revision > ?1 AND action = 'config.delete' AND "
     R"(instr(before, '"secret":true') AND target NOT IN (SELECT key FROM config) UNION )"
     "SELECT target FROM restore r CROSS JOIN audit a ON a.revision > ?1 AND a.revision < r.revision "
     R"(WHERE r.backup_revision < ?1 AND r.revision > ?1 AND action = 'config.publish' AND instr(after, '"encrypted_values":true'))"},
    {"secret_draft", "SELECT key FROM draft WHERE secret"},
    // The release of the backup has by now all later secrets encrypted, unless it was purged or the leader was late.
    {"secret_content",
     "WITH plain AS NOT MATERIALIZED (SELECT id, config, version, revision FROM release WHERE NOT secret AND "
     "instr(content, CAST('SEALED(' AS BLOB)) > 0) "
     "SELECT c.key AS key, r.format AS format, r.content AS content, r.id = c.release AS published FROM config c "
     "CROSS JOIN release latest ON latest.id = c.release AND latest.revision > ?1 CROSS JOIN release r ON r.id IN ("
     "(SELECT id FROM plain WHERE config = c.number ORDER BY version DESC LIMIT 1), "
     "(SELECT id FROM plain WHERE config = c.number AND revision <= ?1 ORDER BY version DESC LIMIT 1)) "
     "ORDER BY c.key, r.id DESC"},
    {"verdict",
     "SELECT number, iif(state = 'closed', 'close', 'send_back') AS verdict FROM change "
     "WHERE state = 'closed' OR (state = 'open' AND sent_back) ORDER BY number"},
    // A restore that has kept the present has also kept the audit records after its backup.
    {"fork",
     "SELECT revision FROM restore r WHERE backup_revision < ?1 AND revision > ?1 AND NOT EXISTS "
     "(SELECT 1 FROM audit a WHERE a.revision > r.backup_revision AND a.revision <= ?1)"},
});

constexpr std::size_t kMaxPresentBytes = std::size_t{2} << 30;

std::vector<std::string> quoted_column_names(const SQLite::Statement& select) {
  std::vector<std::string> names;
  names.reserve(static_cast<std::size_t>(select.getColumnCount()));
  for (int column = 0; column < select.getColumnCount(); ++column)
    names.push_back(fmt::format("\"{}\"", select.getColumnName(column)));
  return names;
}

std::string make_insert_sql(std::string_view table, const std::vector<std::string>& columns) {
  return fmt::format("INSERT OR IGNORE INTO {} ({}) VALUES ({})", table, fmt::join(columns, ", "),
                     fmt::join(std::vector<char>(columns.size(), '?'), ", "));
}

void copy_rows(SQLite::Statement& select, SQLite::Statement insert) {
  while (select.executeStep()) {
    for (int column = 0; column < select.getColumnCount(); ++column) {
      const SQLite::Column value = select.getColumn(column);
      if (value.isNull()) {
        insert.bind(column + 1);
      } else if (value.isInteger()) {
        insert.bind(column + 1, value.getInt64());
      } else if (const std::string bytes = value.getString(); value.isText()) {
        insert.bind(column + 1, bytes);
      } else {
        insert.bind(column + 1, static_cast<const void*>(bytes.data()), static_cast<int>(bytes.size()));
      }
    }
    insert.exec();
    insert.reset();
  }
}

void export_table(Database& state, const std::string& query, Revision backup_revision, SQLite::Database& to,
                  std::string_view table) {
  SQLite::Statement select = state.prepare(query);
  if (select.getBindParameterCount() != 0) select.bind(1, static_cast<std::int64_t>(backup_revision));
  const std::vector<std::string> columns = quoted_column_names(select);
  to.exec(fmt::format("CREATE TABLE {} ({})", table, fmt::join(columns, ", ")));
  copy_rows(select, SQLite::Statement(to, make_insert_sql(table, columns)));
}

// The present can be of another release. A column that only one side has gets its default, or is left out.
void import_table(SQLite::Database& from, std::string_view table, Database& state) {
  const std::string all = fmt::format("SELECT * FROM {}", table);
  const std::vector<std::string> known = quoted_column_names(state.prepare(all));
  std::vector<std::string> columns = quoted_column_names(SQLite::Statement(from, all));
  std::erase_if(columns, [&](const std::string& name) { return std::ranges::count(known, name) == 0; });
  SQLite::Statement select(from, fmt::format("SELECT {} FROM {} ORDER BY rowid", fmt::join(columns, ", "), table));
  copy_rows(select, state.prepare(make_insert_sql(table, columns)));
}

constexpr auto kKeepOwnersOfBackup =
    "CREATE TEMP TABLE backup_environment AS SELECT * FROM environment;"
    "CREATE TEMP TABLE backup_application AS SELECT * FROM application;"
    "CREATE TEMP TABLE backup_team AS SELECT name, created FROM team;"
    "CREATE TEMP TABLE backup_team_rule AS SELECT * FROM team_rule;"
    "CREATE TEMP TABLE backup_schema AS SELECT * FROM json_schema;"
    "CREATE TEMP TABLE backup_environment_keys AS SELECT * FROM environment_keys";

// What was deleted since the backup returns with its rules and its team, but with no access of its own.
constexpr auto kAddMissingOwners = R"(
  CREATE TEMP TABLE deleted_team AS SELECT name FROM backup_team WHERE (name, created) NOT IN (SELECT name, created FROM team);
  DELETE FROM backup_team WHERE name IN (SELECT name FROM deleted_team);
  DELETE FROM backup_environment WHERE name IN (SELECT name FROM environment)
    OR name NOT IN (SELECT environment FROM dangling_reference);
  UPDATE backup_environment SET anonymous_read = 0;
  INSERT INTO environment SELECT * FROM backup_environment;
  INSERT OR IGNORE INTO team_rule SELECT * FROM backup_team_rule
    WHERE team IN (SELECT name FROM backup_team) AND environment IN (SELECT name FROM backup_environment);

  DELETE FROM backup_application WHERE name IN (SELECT name FROM application)
    OR name NOT IN (SELECT application FROM dangling_reference);
  UPDATE backup_application SET anonymous_read = '', shared_secrets = '',
    team = iif(team IN (SELECT name FROM backup_team), team, ''),
    config_teams = iif(EXISTS (SELECT 1 FROM deleted_team t WHERE instr(char(10) || config_teams, char(10) || t.name || '/')),
                       '', config_teams);
  INSERT INTO application SELECT * FROM backup_application;
  INSERT OR IGNORE INTO environment_keys SELECT * FROM backup_environment_keys
    WHERE application IN (SELECT name FROM backup_application);

  INSERT OR IGNORE INTO json_schema SELECT * FROM backup_schema
    WHERE substr(pattern, 1, instr(pattern, '/') - 1) IN (SELECT name FROM backup_environment)
    OR EXISTS (SELECT 1 FROM backup_application a WHERE instr(pattern, '/' || a.name || '/') = instr(pattern, '/'));
  DELETE FROM json_schema WHERE pattern IN (SELECT name FROM dangling_reference WHERE kind = 'schema'))";

constexpr auto kRecountAuditShares =
    "DELETE FROM audit_share;"
    "INSERT INTO audit_share SELECT share, count(*), min(id) FROM "
    "(SELECT share, id FROM audit UNION ALL SELECT share, id FROM attempt) GROUP BY share";

}  // namespace

std::string export_present(Database& state, Revision backup_revision) {
  SQLite::Database tables(":memory:", SQLite::OPEN_READWRITE);
  tables.exec("BEGIN");
  for (const std::string_view table : kPresentTables)
    export_table(state, fmt::format("SELECT * FROM {}", table), backup_revision, tables, table);
  // Reveals and refused requests have no revision. Those that the backup has too are skipped when they are imported.
  for (const std::string_view table : kAuditTables) {
    export_table(state,
                 fmt::format("SELECT * FROM {} WHERE id > (SELECT coalesce(max(id), 0) FROM audit "
                             "WHERE revision BETWEEN 1 AND ?1)",
                             table),
                 backup_revision, tables, table);
  }
  for (const DerivedTable& table : kDerivedTables)
    export_table(state, std::string(table.query), backup_revision, tables, table.name);
  tables.exec(
      "CREATE INDEX secret_config_by_key ON secret_config (key);"
      "CREATE INDEX secret_content_by_key ON secret_content (key);"
      "CREATE INDEX user_by_name ON user (name); COMMIT");
  sqlite3_int64 size = 0;
  const std::unique_ptr<unsigned char, decltype(&sqlite3_free)> bytes(
      sqlite3_serialize(tables.getHandle(), "main", &size, 0), &sqlite3_free);
  if (!bytes) throw std::bad_alloc();
  return zstd_compress({reinterpret_cast<const char*>(bytes.get()), static_cast<std::size_t>(size)});
}

Present::Present(std::string_view exported) : tables_(":memory:", SQLite::OPEN_READWRITE) {
  const std::optional<std::string> bytes = zstd_decompress(exported, kMaxPresentBytes);
  if (!bytes) throw InvariantViolation("the comparison with the backup is corrupt");
  auto* const copy = static_cast<unsigned char*>(sqlite3_malloc64(bytes->size()));
  if (copy == nullptr) throw std::bad_alloc();
  std::ranges::copy(*bytes, reinterpret_cast<char*>(copy));
  const auto size = static_cast<sqlite3_int64>(bytes->size());
  tables_.check(sqlite3_deserialize(tables_.getHandle(), "main", copy, size, size,
                                    SQLITE_DESERIALIZE_FREEONCLOSE | SQLITE_DESERIALIZE_READONLY));
}

bool Present::includes_backup() {
  return !SQLite::Statement(tables_, "SELECT 1 FROM fork").executeStep();
}

bool Present::is_secret(const std::string& address) {
  SQLite::Statement select(tables_, "SELECT 1 FROM secret_config WHERE key = ?");
  select.bind(1, address);
  return select.executeStep();
}

std::vector<ContentWithSecrets> Present::list_contents_with_secrets(const std::string& address) {
  SQLite::Statement select(tables_,
                           "SELECT format, content, published FROM secret_content WHERE key = ? ORDER BY rowid");
  select.bind(1, address);
  std::vector<ContentWithSecrets> contents;
  for (RowCursor rows(select); rows.next();) {
    contents.push_back({.format = parse_format(rows.get_string_view(0)).value_or(ConfigFormat::text),
                        .content = rows.get_string(1),
                        .is_published = rows.get_bool(2)});
  }
  return contents;
}

// Otherwise their approvals and drafts would pass to a later user of the same name.
void Present::detach_deleted_users(ApplyContext& context) {
  SQLite::Statement exists(tables_, "SELECT 1 FROM user WHERE name = ? AND created = ?");
  for (RowCursor users = context.db.query("SELECT name, created, account FROM user ORDER BY name"); users.next();) {
    const std::string name = users.get_string(0), account = users.get_string(2);
    exists.bind(1, name);
    exists.bind(2, users.get_int(1));
    if (RowCursor(exists).next()) continue;
    if (!account.empty()) record_deleted_sso_author(context.db, name, account);
    detach_deleted_user(context, name);
  }
}

// An approval is a permission too, and these verdicts have ended it.
Result<> Present::repeat_verdicts(ApplyContext& context) {
  SQLite::Statement select(tables_, "SELECT number, verdict FROM verdict ORDER BY rowid");
  for (RowCursor rows(select); rows.next();) {
    if (!context.db.has_row("SELECT 1 FROM change WHERE number = ? AND state = 'open' AND (? OR NOT sent_back)",
                            rows.get_uint(0), rows.get_string_view(1) == "close"))
      continue;
    log::ReviewChange op;
    op.set_number(rows.get_uint(0));
    op.set_verdict(rows.get_string(1));
    op.set_text("as before the restore");
    TRYV(apply(context, op));
  }
  return {};
}

// A draft can be secret before its config is. All drafts are stored encrypted.
void Present::make_drafts_secret(ApplyContext& context) {
  SQLite::Statement select(tables_, "SELECT key FROM secret_draft ORDER BY key");
  for (RowCursor rows(select); rows.next();) {
    const std::string address = rows.get_string(0);
    if (context.db.execute("UPDATE draft SET secret = 1 WHERE key = ? AND secret = 0", address) != 0)
      context.audit_change(AuditAction::draft_save, address, "", R"({"secret":true})");
  }
}

Result<> Present::carry_over(ApplyContext& context) {
  Database& db = context.db;
  detach_deleted_users(context);
  db.execute_script(kKeepOwnersOfBackup);
  for (const std::string_view table : kPresentTables) {
    db.execute_script(fmt::format("DELETE FROM {}", table));
    import_table(tables_, table, db);
  }
  db.execute_script(kAddMissingOwners);
  for (const std::string_view table : kAuditTables)
    import_table(tables_, table, db);
  db.execute_script(kRecountAuditShares);
  ApplyState& cached = context.apply_state;
  cached.audit_quotas = {};
  cached.audit_quotas.load(db);
  cached.policies = {};
  cached.schema_revision = read_latest_schema_revision(db);
  make_drafts_secret(context);
  return repeat_verdicts(context);
}

}  // namespace cc::state
