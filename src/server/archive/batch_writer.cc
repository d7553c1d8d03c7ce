#include "server/archive/batch_writer.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "server/archive/columns.h"
#include "store/state/tables/history_columns.h"

namespace cc::archive {
namespace {

using state::column;

// For reports. The columns of the primary key come first.
constexpr auto kArchivedEnvironments = state::make_partial_table<Environment>(
    "environment", column("name", &Environment::name), column("description", &Environment::description),
    column("revision", &Environment::revision), column("created", &Environment::created_at));
constexpr auto kArchivedApplications = state::make_partial_table<Application>(
    "application", column("name", &Application::name), column("team", &Application::team),
    column("description", &Application::description), column("revision", &Application::revision),
    column("created", &Application::created_at));
constexpr auto kArchivedClusters = state::make_partial_table<ConfigCluster>(
    "cluster", column("environment", &ConfigCluster::environment), column("application", &ConfigCluster::application),
    column("name", &ConfigCluster::name), column("description", &ConfigCluster::description),
    column("revision", &ConfigCluster::revision), column("created", &ConfigCluster::created_at));

// Removes rows that are written again during a rebuild.
template <class Items>
void delete_rewritten_rows(Connection& connection, const std::string& table, const Items& items,
                           std::uint64_t written) {
  ArrayLiteralBuilder ids;
  bool any = false;
  for (const auto& item : items) {
    if (item.id > written) continue;
    ids.add(item.id);
    any = true;
  }
  if (any) connection.execute("DELETE FROM " + table + " WHERE id = ANY($1::bigint[])", {ids.finish()});
}

void insert_releases(Connection& connection, const std::vector<state::FeedRelease>& releases) {
  using state::FeedRelease;
  BulkStatementBuilder insert("release");
  insert.add_column("id", releases, &FeedRelease::id)
      .add_column("key", releases, [](const FeedRelease& entry) { return entry.release->address_text; })
      .add_columns(state::kReleaseTable, releases,
                   [](const FeedRelease& entry) -> const ReleaseInfo& { return *entry.release; })
      .add_column("content", releases,
                  [](const FeedRelease& entry) { return Bytea{entry.release->content.unchecked_bytes()}; });
  connection.execute(insert.insert_statement(), insert.params());
}

void put_configs(Connection& connection, const std::vector<state::FeedRelease>& releases) {
  std::map<std::string_view, const state::FeedRelease*> latest;
  for (const state::FeedRelease& entry : releases)
    latest[entry.release->address_text] = &entry;
  ArrayLiteralBuilder address, environment, application, cluster, name, release_number, revision, deleted, release;
  for (const auto& [text, entry] : latest) {
    const ConfigAddress& parts = entry->release->address;
    address.add(text);
    environment.add(parts.environment);
    application.add(parts.application);
    cluster.add(parts.cluster);
    name.add(parts.name);
    release_number.add(entry->release->number);
    revision.add(entry->release->revision);
    deleted.add(entry->release->deleted ? "t" : "f");
    release.add(entry->id);
  }
  connection.execute(
      "INSERT INTO config (key, environment, application, cluster, name, version, revision, deleted, release) "
      "SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::text[], $6::bigint[], $7::bigint[], "
      "$8::boolean[], $9::bigint[]) "
      "ON CONFLICT (key) DO UPDATE SET version = excluded.version, revision = excluded.revision, deleted = "
      "excluded.deleted, release = excluded.release",
      {address.finish(), environment.finish(), application.finish(), cluster.finish(), name.finish(),
       release_number.finish(), revision.finish(), deleted.finish(), release.finish()});
}

void put_stopped_edits(Connection& connection, const std::vector<ReleasePtr>& edits) {
  BulkStatementBuilder insert("stopped_edit");
  insert.add_column("key", edits, [](const ReleasePtr& edit) { return edit->address_text; })
      .add_columns(kStoppedEditTable, edits, [](const ReleasePtr& edit) -> const ReleaseInfo& { return *edit; })
      .add_column("name", edits, [](const ReleasePtr& edit) { return edit->change_name; })
      .add_column("content", edits, [](const ReleasePtr& edit) { return Bytea{edit->content.unchecked_bytes()}; });
  connection.execute("DELETE FROM stopped_edit WHERE (key, change) IN (SELECT * FROM unnest($1::text[], $2::bigint[]))",
                     {insert.params()[0], insert.params()[1]});
  connection.execute(insert.insert_statement(), insert.params());
}

void insert_audits(Connection& connection, const std::vector<AuditRecord>& audit_records) {
  BulkStatementBuilder insert("audit");
  insert.add_columns(state::kAuditTable, audit_records);
  connection.execute(insert.insert_statement(), insert.params());
}

void replace_rows(Connection& connection, const auto& table, std::size_t key_columns, const auto& records) {
  BulkStatementBuilder insert(table.name);
  insert.add_columns(table, records);
  QueryParams keys = insert.params();
  keys.resize(key_columns);
  connection.execute(insert.delete_other_rows_statement(key_columns), keys);
  connection.execute(insert.upsert_statement(key_columns), insert.params());
}

void put_hierarchy(Connection& connection, const state::ConfigHierarchy& hierarchy) {
  replace_rows(connection, kArchivedEnvironments, 1, hierarchy.environments);
  replace_rows(connection, kArchivedApplications, 1, hierarchy.applications);
  replace_rows(connection, kArchivedClusters, 3, hierarchy.clusters);
}

}  // namespace

std::optional<ArchivePosition> BatchWriter::write(Connection& connection, const ArchivePosition& expected_position,
                                                  const state::FeedBatch& batch) {
  ArchivePosition to = expected_position;
  to.complete_up_to = batch.end_position;
  to.high_water_mark = {
      .release_id = std::max(expected_position.high_water_mark.release_id, to.complete_up_to.release_id),
      .audit_id = std::max(expected_position.high_water_mark.audit_id, to.complete_up_to.audit_id)};
  to.revision = std::max(expected_position.revision, batch.revision);

  connection.begin();
  // A second writer waits here, and then finds that the position has changed.
  const auto updated = connection.execute(
      "UPDATE position SET release = $1, audit = $2, revision = $3, release_written = $4, audit_written = $5, "
      "written = now() WHERE release = $6 AND audit = $7 AND cluster_id = $8",
      {std::to_string(to.complete_up_to.release_id), std::to_string(to.complete_up_to.audit_id),
       std::to_string(to.revision), std::to_string(to.high_water_mark.release_id),
       std::to_string(to.high_water_mark.audit_id), std::to_string(expected_position.complete_up_to.release_id),
       std::to_string(expected_position.complete_up_to.audit_id), expected_position.cluster_id});
  if (updated.affected_rows() != 1) {
    connection.rollback();
    return std::nullopt;
  }
  ensure_partitions(connection, batch.audit_records);
  if (!batch.releases.empty()) {
    delete_rewritten_rows(connection, "release", batch.releases, expected_position.high_water_mark.release_id);
    insert_releases(connection, batch.releases);
    put_configs(connection, batch.releases);
  }
  if (!batch.audit_records.empty()) {
    delete_rewritten_rows(connection, "audit", batch.audit_records, expected_position.high_water_mark.audit_id);
    insert_audits(connection, batch.audit_records);
  }
  if (!batch.stopped_edits.empty()) put_stopped_edits(connection, batch.stopped_edits);
  if (batch.hierarchy) put_hierarchy(connection, *batch.hierarchy);
  connection.commit();
  return to;
}

void BatchWriter::ensure_partitions(Connection& connection, const std::vector<AuditRecord>& audit_records) {
  std::set<std::string> created;  // not committed yet
  for (const AuditRecord& record : audit_records) {
    const std::chrono::year_month_day day(std::chrono::floor<std::chrono::days>(record.time));
    const std::chrono::year_month month = day.year() / day.month();
    const std::string name = partition_name(month);
    if (known_partitions_.contains(name) || created.contains(name)) continue;
    if (has_table(connection, name)) {
      known_partitions_.insert(name);
    } else {
      create_partition(connection, month);
      created.insert(name);
    }
  }
}

}  // namespace cc::archive
