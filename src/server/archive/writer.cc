#include "server/archive/writer.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "server/archive/columns.h"
#include "store/state/history_columns.h"

namespace cc::archive {
namespace {

using state::column;

// For reports. The columns of the primary key come first.
constexpr auto kArchivedEnvironments = state::partial_table_of<Environment>(
    "environment", column("name", &Environment::name), column("description", &Environment::description),
    column("revision", &Environment::revision), column("created", &Environment::created));
constexpr auto kArchivedApplications = state::partial_table_of<Application>(
    "application", column("name", &Application::name), column("team", &Application::team),
    column("description", &Application::description), column("revision", &Application::revision),
    column("created", &Application::created));
constexpr auto kArchivedClusters = state::partial_table_of<Cluster>(
    "cluster", column("environment", &Cluster::environment), column("application", &Cluster::application),
    column("name", &Cluster::name), column("description", &Cluster::description),
    column("revision", &Cluster::revision), column("created", &Cluster::created));

// Removes rows that are written again during a rebuild.
template <class Items, class Id>
void remove_again(Connection& connection, const std::string& table, const Items& items, std::uint64_t written,
                  const Id& id_of) {
  Array ids;
  bool any = false;
  for (const auto& item : items) {
    if (id_of(item) > written) continue;
    ids.add(std::uint64_t{id_of(item)});
    any = true;
  }
  if (any) connection.run("DELETE FROM " + table + " WHERE id = ANY($1::bigint[])", {ids.take()});
}

void insert_releases(Connection& connection, const std::vector<state::FeedRelease>& releases) {
  using state::FeedRelease;
  BulkInsert insert("release");
  insert.add("id", releases, &FeedRelease::id)
      .add("key", releases, [](const FeedRelease& each) { return each.release->key_text; })
      .add_all(state::kReleaseTable, releases,
               [](const FeedRelease& each) -> const ReleaseInfo& { return *each.release; })
      .add("content", releases, [](const FeedRelease& each) { return Bytea{each.release->content.unguarded()}; });
  connection.run(insert.statement(), insert.values());
}

void put_configs(Connection& connection, const std::vector<state::FeedRelease>& releases) {
  std::map<std::string_view, const state::FeedRelease*> newest;
  for (const state::FeedRelease& each : releases)
    newest[each.release->key_text] = &each;
  Array key, environment, application, cluster, name, version, revision, deleted, release;
  for (const auto& [text, each] : newest) {
    const ConfigKey& parts = each->release->key;
    key.add(text);
    environment.add(parts.environment);
    application.add(parts.application);
    cluster.add(parts.cluster);
    name.add(parts.name);
    version.add(each->release->version);
    revision.add(each->release->revision);
    deleted.add(each->release->deleted ? "t" : "f");
    release.add(each->id);
  }
  connection.run(
      "INSERT INTO config (key, environment, application, cluster, name, version, revision, deleted, release) "
      "SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::text[], $6::bigint[], $7::bigint[], "
      "$8::boolean[], $9::bigint[]) "
      "ON CONFLICT (key) DO UPDATE SET version = excluded.version, revision = excluded.revision, deleted = "
      "excluded.deleted, release = excluded.release",
      {key.take(), environment.take(), application.take(), cluster.take(), name.take(), version.take(), revision.take(),
       deleted.take(), release.take()});
}

void put_gray_contents(Connection& connection, const std::vector<state::FeedGrayContent>& contents) {
  using Gray = state::FeedGrayContent;
  BulkInsert insert("gray_content");
  insert.add("key", contents, [](const Gray& each) { return each.content->key_text; })
      .add_all(kArchivedGrayContents, contents, [](const Gray& each) -> const ReleaseInfo& { return *each.content; })
      .add("name", contents, [](const Gray& each) { return each.content->gray_name; })
      .add("status", contents, &Gray::status)
      .add("content", contents, [](const Gray& each) { return Bytea{each.content->content.unguarded()}; });
  connection.run("DELETE FROM gray_content WHERE (key, revision) IN (SELECT * FROM unnest($1::text[], $2::bigint[]))",
                 {insert.values()[0], insert.values()[1]});
  connection.run(insert.statement(), insert.values());
}

void insert_audits(Connection& connection, const std::vector<AuditRecord>& audits) {
  BulkInsert insert("audit");
  insert.add_all(state::kAuditTable, audits);
  connection.run(insert.statement(), insert.values());
}

void replace_rows(Connection& connection, const auto& table, std::size_t key_columns, const auto& records) {
  BulkInsert insert(table.name);
  insert.add_all(table, records);
  Values keys = insert.values();
  keys.resize(key_columns);
  connection.run(insert.delete_others_statement(key_columns), keys);
  connection.run(insert.upsert_statement(key_columns), insert.values());
}

void put_hierarchy(Connection& connection, const state::ConfigHierarchy& hierarchy) {
  replace_rows(connection, kArchivedEnvironments, 1, hierarchy.environments);
  replace_rows(connection, kArchivedApplications, 1, hierarchy.applications);
  replace_rows(connection, kArchivedClusters, 3, hierarchy.clusters);
}

}  // namespace

std::optional<Position> Writer::write(Connection& connection, const Position& from, const state::FeedBatch& batch) {
  Position to = from;
  to.at = batch.until;
  to.written = {.release = std::max(from.written.release, to.at.release),
                .audit = std::max(from.written.audit, to.at.audit)};
  to.revision = std::max(from.revision, batch.revision);

  connection.begin();
  // A second writer waits here, and then finds that the position has changed.
  const auto moved = connection.run(
      "UPDATE position SET release = $1, audit = $2, revision = $3, release_written = $4, audit_written = $5, "
      "written = now() WHERE release = $6 AND audit = $7 AND cluster_id = $8",
      {std::to_string(to.at.release), std::to_string(to.at.audit), std::to_string(to.revision),
       std::to_string(to.written.release), std::to_string(to.written.audit), std::to_string(from.at.release),
       std::to_string(from.at.audit), from.cluster_id});
  if (moved.affected_rows() != 1) {
    connection.rollback();
    return std::nullopt;
  }
  make_partitions(connection, batch.audits);
  if (!batch.releases.empty()) {
    remove_again(connection, "release", batch.releases, from.written.release, [](const auto& each) { return each.id; });
    insert_releases(connection, batch.releases);
    put_configs(connection, batch.releases);
  }
  if (!batch.audits.empty()) {
    remove_again(connection, "audit", batch.audits, from.written.audit, [](const auto& each) { return each.id; });
    insert_audits(connection, batch.audits);
  }
  if (!batch.gray_contents.empty()) put_gray_contents(connection, batch.gray_contents);
  if (batch.hierarchy) put_hierarchy(connection, *batch.hierarchy);
  connection.commit();
  return to;
}

void Writer::make_partitions(Connection& connection, const std::vector<AuditRecord>& audits) {
  std::set<std::string> created;  // not committed yet
  for (const AuditRecord& record : audits) {
    const std::chrono::year_month_day day(std::chrono::floor<std::chrono::days>(record.time));
    const std::chrono::year_month month = day.year() / day.month();
    const std::string name = partition_name(month);
    if (partitions_.contains(name) || created.contains(name)) continue;
    if (has_table(connection, name)) {
      partitions_.insert(name);
    } else {
      create_partition(connection, month);
      created.insert(name);
    }
  }
}

}  // namespace cc::archive
