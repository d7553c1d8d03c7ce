#include "store/state/sqlite/checksum.h"

#include <algorithm>
#include <array>
#include <span>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "store/proto/command.pb.h"
#include "store/state/command_version.h"
#include "store/state/outcome_error.h"
#include "store/state/tables/compressed_contents.h"

namespace cc::state {
namespace {

constexpr std::size_t kDigestChunkBytes = 1 << 20;

// What sql/state/0009_release_2_1.sql adds. No command writes these until all nodes are upgraded.
constexpr auto kAddedIn21 = std::to_array<std::string_view>(
    {"concealment", "pipeline_commit", "application.undeclared", "environment.allow_quick_rollback",
     "environment.declared_applications_only", "promotion.sha256", "role_grant.given_by", "team_rule.quick_rollback"});

// Tables, and columns as TABLE.COLUMN, that other nodes of the cluster may lack.
using Omissions = std::span<const std::string_view>;

// Hashes any amount of data in bounded memory, by replacing each full chunk with its hash.
class Digest {
 public:
  void add(std::string_view value) {
    pending_ += fmt::format("{}:", value.size());
    pending_ += value;
    if (pending_.size() >= kDigestChunkBytes) pending_ = sha256(pending_);
  }
  std::string hex() const { return sha256_hex(pending_); }

 private:
  std::string pending_;
};

// A query for the replicated columns of a table, in the order of its primary key.
std::string build_replicated_rows_sql(Database& database, const std::string& table, Omissions omitted) {
  std::vector<std::string> columns, key;
  for (RowCursor rows = database.query("SELECT name, pk FROM pragma_table_info(?) ORDER BY pk, cid", table);
       rows.next();) {
    const std::string name = rows.get_string(0);
    if (name == "message" || (table == "answered" && name == "outcome")) continue;
    if (table == "release" && name == "content") continue;
    if (std::ranges::count(omitted, table + '.' + name) != 0) continue;
    columns.push_back(fmt::format("[{}]", name));
    if (rows.get_bool(1)) key.push_back(columns.back());
  }
  return fmt::format("SELECT {} FROM [{}] ORDER BY {}", fmt::join(columns, ","), table,
                     fmt::join(key.empty() ? columns : key, ","));
}

void add_table(Digest& digest, Database& database, const std::string& table, Omissions omitted) {
  if (std::ranges::count(omitted, table) != 0) return;
  const std::string sql = build_replicated_rows_sql(database, table, omitted);
  digest.add(sql);
  SQLite::Statement statement = database.prepare(sql);
  for (RowCursor rows(statement); rows.next();) {
    for (int column = 0; column < rows.column_count(); ++column)
      digest.add(rows.get_string_view(column));
  }
}

// The stored outcomes of requests, as far as they are replicated.
void add_outcomes(Digest& digest, Database& database) {
  log::Outcome outcome;
  for (RowCursor rows = database.query("SELECT outcome FROM answered ORDER BY sequence"); rows.next();) {
    const std::string_view bytes = rows.get_string_view(0);
    if (!outcome.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      throw InvariantViolation("the outcome of an earlier request cannot be read");
    strip_unreplicated_fields(outcome);
    digest.add(outcome.SerializeAsString());
  }
}

// The contents of releases, wherever and however this node has stored them.
void add_contents(Digest& digest, Database& database) {
  CompressedContentReader contents(database);
  RowCursor rows = database.query("SELECT id, content FROM release ORDER BY config DESC, version DESC, id DESC");
  while (rows.next()) {
    const std::string* const compressed = rows.get_string_view(1).empty() ? contents.read(rows.get_uint(0)) : nullptr;
    digest.add(compressed != nullptr ? *compressed : rows.get_string_view(1));
  }
}

}  // namespace

std::string compute_state_checksum(Database& database) {
  CHECK(database.in_transaction());  // otherwise the tables may be of different moments
  const bool is_upgraded = database.query_uint("SELECT version FROM position") >= kCommandVersion21;
  const Omissions omitted = is_upgraded ? Omissions() : kAddedIn21;
  Digest digest;
  // SQLite's own tables have statistics, which each node collects by itself.
  for (RowCursor tables =
           database.query("SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT GLOB 'sqlite_*' AND "
                          "name <> 'compressed_content' ORDER BY name");
       tables.next();) {
    add_table(digest, database, tables.get_string(0), omitted);
  }
  add_outcomes(digest, database);
  add_contents(digest, database);
  return digest.hex();
}

}  // namespace cc::state
