#include "server/archive/dump.h"

#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "server/archive/dump_rows.h"
#include "server/archive/errors.h"
#include "server/archive/primary.h"
#include "server/archive/schema.h"

namespace cc::archive {
namespace {

constexpr std::chrono::seconds kQueryTimeout{60};
constexpr std::chrono::hours kDumpTimeout{12};  // for the largest archives

Limit soon(const Clock& clock, std::stop_token stop = {}) {
  return {.until = clock.now() + kQueryTimeout, .cancelled = std::move(stop)};
}

Limit for_a_dump(const Clock& clock, std::stop_token stop = {}) {
  return {.until = clock.now() + kDumpTimeout, .cancelled = std::move(stop)};
}

// All tables of the archive, for an SQL statement: "config_center.migration, config_center.position, …".
std::string all_tables(std::string_view prefix = {}) {
  std::string list = fmt::format("config_center.{}migration", prefix);
  for (const std::string_view table : kDataTables)
    list += fmt::format(", config_center.{}{}", prefix, table);
  return list;
}

Result<Extent> extent_at(Connection& connection, const Server& server) {
  Extent out{.server = server.to_string()};
  const auto position = read_position(connection);
  if (has_table(connection, "position"))
    out.has_rows = connection.run("SELECT EXISTS (SELECT FROM release) OR EXISTS (SELECT FROM audit)")[0][0].as<bool>();
  if (!position) return out;
  out.cluster_id = position->cluster_id;
  out.revision = position->revision;
  out.at = position->at;
  return out;
}

std::unexpected<Error> archive_exists(const Extent& there) {
  return fail(errors::ArchiveExists{.server = there.server, .revision = there.revision});
}

bool may_rename_schema(Connection& connection) {
  return connection
      .run(
          "SELECT has_database_privilege(current_database(), 'CREATE') AND pg_has_role(nspowner, 'USAGE') "
          "FROM pg_namespace WHERE nspname = 'config_center'")[0][0]
      .as<bool>();
}

// Renames the tables of the archive, their partitions and their indexes: all these names are needed again. An index
// gets a number, because its name would become too long.
void rename_tables(Connection& connection, const std::string& prefix) {
  const pqxx::result statements = connection.run(
      "WITH own AS (SELECT unnest(string_to_array($1, ', '))::regclass::oid AS id "
      "UNION SELECT inhrelid FROM pg_inherits WHERE inhparent = 'audit'::regclass) "
      "SELECT format('ALTER TABLE %s RENAME TO %I', oid::regclass, $2::text || relname) "
      "FROM pg_class JOIN own ON id = oid UNION ALL "
      "SELECT format('ALTER INDEX %s RENAME TO %I', indexrelid::regclass, $2::text || indexrelid) "
      "FROM pg_index JOIN own ON id = indrelid",
      {all_tables(), prefix});
  for (const auto& statement : statements)
    connection.run(statement[0].as<std::string>());
}

// Makes the names of the tables available: drops an archive without rows, and renames any other.
Result<SetAside> set_aside(Connection& connection, const Server& server, bool replace) {
  if (!has_table(connection, "position")) return SetAside();
  connection.run(fmt::format("LOCK TABLE {} IN ACCESS EXCLUSIVE MODE", all_tables()));
  TRY(const Extent there, extent_at(connection, server));
  if (!there.has_rows) {
    connection.run("DROP TABLE " + all_tables());
    return SetAside();
  }
  if (!replace) return archive_exists(there);
  const std::string before = "before_" + to_hex(random_bytes(4));
  if (may_rename_schema(connection)) {
    const std::string schema = "config_center_" + before;
    connection.run("ALTER SCHEMA config_center RENAME TO " + schema);
    return SetAside{.name = schema, .drop = fmt::format("DROP SCHEMA {} CASCADE", schema)};
  }
  rename_tables(connection, before + "_");
  return SetAside{.name = fmt::format("config_center.{}_*", before), .drop = "DROP TABLE " + all_tables(before + "_")};
}

}  // namespace

Result<Extent> extent_of(const Options& options, const Clock& clock) {
  TRY(const Primary primary, Primary::find(options, clock, soon(clock)));
  return primary.with(soon(clock), [&](Connection& connection) -> Result<Extent> {
    connection.begin_long("REPEATABLE READ READ ONLY");  // at idle priority, even this may take some seconds
    TRY(Extent extent, extent_at(connection, primary.server()));
    connection.commit();
    return extent;
  });
}

struct ArchiveSnapshot::Impl {
  Primary primary;
  const Clock& clock;
  Extent extent;
};

ArchiveSnapshot::ArchiveSnapshot(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ArchiveSnapshot::~ArchiveSnapshot() = default;
ArchiveSnapshot::ArchiveSnapshot(ArchiveSnapshot&&) noexcept = default;
ArchiveSnapshot& ArchiveSnapshot::operator=(ArchiveSnapshot&&) noexcept = default;

Result<ArchiveSnapshot> ArchiveSnapshot::hold(const Options& options, const Clock& clock) {
  TRY(Primary primary, Primary::find(options, clock, soon(clock)));
  auto impl = std::make_unique<Impl>(Impl{.primary = std::move(primary), .clock = clock});
  const auto no_archive = [&] {
    return fail(errors::DatabaseWithoutArchive{.server = impl->primary.server().to_string()});
  };
  TRYV(impl->primary.with(soon(clock), [&](Connection& connection) -> Result<> {
    connection.begin_long();
    TRY(const std::uint64_t version, schema_version(connection));
    connection.commit();
    if (version == 0) return no_archive();
    connection.begin_long("REPEATABLE READ READ ONLY");
    // Before the first query takes the snapshot: it would see no rows in tables that a restore creates later.
    connection.run(fmt::format("LOCK TABLE {} IN ACCESS SHARE MODE", all_tables()));
    TRY(impl->extent, extent_at(connection, impl->primary.server()));
    if (impl->extent.cluster_id.empty()) return no_archive();
    return {};
  }));
  return ArchiveSnapshot(std::move(impl));
}

const Extent& ArchiveSnapshot::extent() const {
  return impl_->extent;
}

Result<> ArchiveSnapshot::dump(const Path& to, const std::stop_token& stop) const {
  return impl_->primary.with(for_a_dump(impl_->clock, stop),
                             [&](Connection& connection) { return write_rows(connection, to); });
}

// Temporary tables need no CREATE on the database, and are not sent to replicas.
Result<> trial_restore_dump(const Options& options, const Dump& dump, const Clock& clock, const std::stop_token& stop) {
  TRY(const Primary primary, Primary::find(options, clock, soon(clock, stop)));
  return primary.with(for_a_dump(clock, stop), [&](Connection& connection) -> Result<> {
    connection.begin_long();
    if (!connection.run("SELECT has_database_privilege(current_database(), 'TEMPORARY')")[0][0].as<bool>()) {
      return fail(errors::DatabaseTemporaryDenied{
          .server = primary.server().to_string(), .database = options.database, .user = options.username});
    }
    connection.run("SET LOCAL search_path = pg_temp");
    TRYV(load_rows(connection, dump));
    connection.rollback();
    return {};
  });
}

Result<Extent> check_restore_dump(const Options& options, bool replace, const Clock& clock) {
  TRY(Extent there, extent_of(options, clock));
  if (there.has_rows && !replace) return archive_exists(there);
  return there;
}

Result<RestoredDump> restore_dump(const Options& options, const Dump& dump, bool replace, const Clock& clock) {
  TRY(const Primary primary, Primary::find(options, clock, soon(clock)));
  auto restored = primary.with(for_a_dump(clock), [&](Connection& connection) -> Result<RestoredDump> {
    RestoredDump out;
    connection.begin_long();
    lock_schema(connection);
    TRY(out.set_aside, set_aside(connection, primary.server(), replace));
    create_schema(connection);
    TRYV(load_rows(connection, dump));
    TRY(out.extent, extent_at(connection, primary.server()));
    return out;
  });
  if (!restored) return fail(std::move(restored).error().with_context(errors::DatabaseUnchanged{}));
  auto committed = primary.with(for_a_dump(clock), [](Connection& connection) -> Result<> {
    connection.commit();
    return {};
  });
  if (committed) return restored;
  return fail(std::move(committed).error().with_context(errors::ArchiveRestoreUnknown{}));
}

}  // namespace cc::archive
