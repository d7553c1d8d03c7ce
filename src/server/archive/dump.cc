#include "server/archive/dump.h"

#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "server/archive/dump_rows.h"
#include "server/archive/errors.h"
#include "server/archive/primary_connection.h"
#include "server/archive/schema.h"

namespace cc::archive {
namespace {

constexpr std::chrono::seconds kQueryTimeout{60};
constexpr std::chrono::hours kDumpTimeout{12};  // for the largest archives

CancellableDeadline query_deadline(const Clock& clock, std::stop_token stop = {}) {
  return {.expires_at = clock.now() + kQueryTimeout, .stop_token = std::move(stop)};
}

CancellableDeadline dump_deadline(const Clock& clock, std::stop_token stop = {}) {
  return {.expires_at = clock.now() + kDumpTimeout, .stop_token = std::move(stop)};
}

// All tables of the archive, for an SQL statement: "config_center.migration, config_center.position, …".
std::string format_table_list(std::uint64_t version, std::string_view prefix = {}) {
  std::string list = fmt::format("config_center.{}migration", prefix);
  for (const std::string_view table : data_tables(version))
    list += fmt::format(", config_center.{}{}", prefix, table);
  return list;
}

Result<ArchiveInfo> query_archive_info(Connection& connection, const Endpoint& server) {
  ArchiveInfo out{.primary_endpoint = server.to_string()};
  const auto position = read_archive_position(connection);
  if (has_table(connection, "position"))
    out.has_rows =
        connection.execute("SELECT EXISTS (SELECT FROM release) OR EXISTS (SELECT FROM audit)")[0][0].as<bool>();
  if (!position) return out;
  out.cluster_id = position->cluster_id;
  out.revision = position->revision;
  out.position = position->complete_up_to;
  return out;
}

std::unexpected<Error> archive_exists_error(const ArchiveInfo& existing) {
  return fail(errors::ArchiveExists{.server = existing.primary_endpoint, .revision = existing.revision});
}

bool can_rename_schema(Connection& connection) {
  return connection
      .execute(
          "SELECT has_database_privilege(current_database(), 'CREATE') AND pg_has_role(nspowner, 'USAGE') "
          "FROM pg_namespace WHERE nspname = 'config_center'")[0][0]
      .as<bool>();
}

// Renames the tables of the archive, their partitions and their indexes: all these names are needed again. An index
// gets a number, because its name would become too long.
void rename_tables(Connection& connection, std::uint64_t version, const std::string& prefix) {
  const pqxx::result statements = connection.execute(
      "WITH own AS (SELECT unnest(string_to_array($1, ', '))::regclass::oid AS id "
      "UNION SELECT inhrelid FROM pg_inherits WHERE inhparent = 'audit'::regclass) "
      "SELECT format('ALTER TABLE %s RENAME TO %I', oid::regclass, $2::text || relname) "
      "FROM pg_class JOIN own ON id = oid UNION ALL "
      "SELECT format('ALTER INDEX %s RENAME TO %I', indexrelid::regclass, $2::text || indexrelid) "
      "FROM pg_index JOIN own ON id = indrelid",
      {format_table_list(version), prefix});
  for (const auto& statement : statements)
    connection.execute(statement[0].as<std::string>());
}

// Makes the names of the tables available: drops an archive without rows, and renames any other.
Result<RenamedArchive> rename_existing_archive(Connection& connection, const Endpoint& server, bool replace_existing) {
  if (!has_table(connection, "position")) return RenamedArchive();
  const auto version = connection.execute("SELECT version FROM config_center.migration")[0][0].as<std::uint64_t>();
  connection.execute(fmt::format("LOCK TABLE {} IN ACCESS EXCLUSIVE MODE", format_table_list(version)));
  TRY(const ArchiveInfo existing, query_archive_info(connection, server));
  if (!existing.has_rows) {
    connection.execute("DROP TABLE " + format_table_list(version));
    return RenamedArchive();
  }
  if (!replace_existing) return archive_exists_error(existing);
  const std::string before = "before_" + to_hex(random_bytes(4));
  if (can_rename_schema(connection)) {
    const std::string schema = "config_center_" + before;
    connection.execute("ALTER SCHEMA config_center RENAME TO " + schema);
    return RenamedArchive{.name = schema, .drop_statement = fmt::format("DROP SCHEMA {} CASCADE", schema)};
  }
  rename_tables(connection, version, before + "_");
  return RenamedArchive{.name = fmt::format("config_center.{}_*", before),
                        .drop_statement = "DROP TABLE " + format_table_list(version, before + "_")};
}

}  // namespace

Result<ArchiveInfo> read_archive_info(const ArchiveOptions& options, const Clock& clock) {
  TRY(const PrimaryConnection primary, PrimaryConnection::connect(options, clock, query_deadline(clock)));
  return primary.with_connection(query_deadline(clock), [&](Connection& connection) -> Result<ArchiveInfo> {
    connection.begin_without_timeout("REPEATABLE READ READ ONLY");  // at idle priority, even this may take some seconds
    TRY(ArchiveInfo info, query_archive_info(connection, primary.server()));
    connection.commit();
    return info;
  });
}

struct ArchiveSnapshot::Impl {
  PrimaryConnection primary;
  const Clock& clock;
  ArchiveInfo info;
};

ArchiveSnapshot::ArchiveSnapshot(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ArchiveSnapshot::~ArchiveSnapshot() = default;
ArchiveSnapshot::ArchiveSnapshot(ArchiveSnapshot&&) noexcept = default;
ArchiveSnapshot& ArchiveSnapshot::operator=(ArchiveSnapshot&&) noexcept = default;

Result<ArchiveSnapshot> ArchiveSnapshot::acquire(const ArchiveOptions& options, const Clock& clock) {
  TRY(PrimaryConnection primary, PrimaryConnection::connect(options, clock, query_deadline(clock)));
  auto impl = std::make_unique<Impl>(Impl{.primary = std::move(primary), .clock = clock});
  const auto no_archive = [&] {
    return fail(errors::DatabaseWithoutArchive{.server = impl->primary.server().to_string()});
  };
  TRYV(impl->primary.with_connection(query_deadline(clock), [&](Connection& connection) -> Result<> {
    connection.begin_without_timeout();
    TRY(const std::uint64_t version, read_schema_version(connection));
    connection.commit();
    if (version == 0) return no_archive();
    connection.begin_without_timeout("REPEATABLE READ READ ONLY");
    // Before the first query takes the snapshot: it would see no rows in tables that a restore creates later.
    connection.execute(fmt::format("LOCK TABLE {} IN ACCESS SHARE MODE", format_table_list(version)));
    TRY(impl->info, query_archive_info(connection, impl->primary.server()));
    if (impl->info.cluster_id.empty()) return no_archive();
    return {};
  }));
  return ArchiveSnapshot(std::move(impl));
}

const ArchiveInfo& ArchiveSnapshot::info() const {
  return impl_->info;
}

Result<> ArchiveSnapshot::write_dump(const Path& path, const std::stop_token& stop) const {
  return impl_->primary.with_connection(dump_deadline(impl_->clock, stop),
                                        [&](Connection& connection) { return dump_rows(connection, path); });
}

// Temporary tables need no CREATE on the database, and are not sent to replicas.
Result<> verify_dump(const ArchiveOptions& options, const DumpSource& dump, const Clock& clock,
                     const std::stop_token& stop) {
  TRY(const PrimaryConnection primary, PrimaryConnection::connect(options, clock, query_deadline(clock, stop)));
  return primary.with_connection(dump_deadline(clock, stop), [&](Connection& connection) -> Result<> {
    connection.begin_without_timeout();
    if (!connection.execute("SELECT has_database_privilege(current_database(), 'TEMPORARY')")[0][0].as<bool>()) {
      return fail(errors::DatabaseTemporaryDenied{
          .server = primary.server().to_string(), .database = options.database, .user = options.username});
    }
    connection.execute("SET LOCAL search_path = pg_temp");
    TRYV(restore_rows(connection, dump));
    connection.rollback();
    return {};
  });
}

Result<ArchiveInfo> check_restore_preconditions(const ArchiveOptions& options, bool replace_existing,
                                                const Clock& clock) {
  TRY(ArchiveInfo existing, read_archive_info(options, clock));
  if (existing.has_rows && !replace_existing) return archive_exists_error(existing);
  return existing;
}

Result<RestoreResult> restore_dump(const ArchiveOptions& options, const DumpSource& dump, bool replace_existing,
                                   const Clock& clock) {
  TRY(const PrimaryConnection primary, PrimaryConnection::connect(options, clock, query_deadline(clock)));
  auto restored = primary.with_connection(dump_deadline(clock), [&](Connection& connection) -> Result<RestoreResult> {
    RestoreResult out;
    connection.begin_without_timeout();
    lock_schema(connection);
    TRY(out.previous_archive, rename_existing_archive(connection, primary.server(), replace_existing));
    create_schema(connection);
    TRYV(restore_rows(connection, dump));
    TRY(out.info, query_archive_info(connection, primary.server()));
    return out;
  });
  if (!restored) return fail(std::move(restored).error().with_context(errors::DatabaseUnchanged{}));
  auto committed = primary.with_connection(dump_deadline(clock), [](Connection& connection) -> Result<> {
    connection.commit();
    return {};
  });
  if (committed) return restored;
  return fail(std::move(committed).error().with_context(errors::ArchiveRestoreUnknown{}));
}

}  // namespace cc::archive
