#include "archive/dump.h"

#include <utility>

#include <fmt/format.h>

#include "archive/primary.h"
#include "archive/schema.h"
#include "base/crypto/crypto.h"
#include "base/system/process.h"
#include "base/text/text.h"

namespace cc::archive {
namespace {

constexpr std::chrono::seconds kQueryTimeout{60};  // for a query; a dump has no limit
constexpr std::string_view kLockTimeout = "30s";
constexpr std::size_t kMuchToSay = 400;
constexpr std::string_view kInstall = "install Debian's postgresql-client, of the server's version or a newer one";

Limit soon(const Clock& clock) {
  return {.until = clock.now() + kQueryTimeout, .cancelled = {}};
}

// Runs a program of PostgreSQL. The password is passed in a way that other users cannot see.
Result<ProcessResult> run(const std::vector<std::string>& arguments, const Access* access, const Deadline& until) {
  // Debian's wrapper uses the newest installed version for a remote server. The connection parameters take precedence.
  ProcessVariables variables{{"PGHOST", "localhost"}, {"PGOPTIONS", ""}, {"LC_ALL", "C.UTF-8"}};
  if (access != nullptr && !access->password.empty()) variables["PGPASSWORD"] = access->password;
  auto finished = run_process(arguments, "", until, variables);
  if (finished || finished.error().code != Code::not_found) return finished;
  return fail(Code::not_found,
              fmt::format("{} is not installed on this machine, but the history in the archive needs it: {}",
                          arguments.front(), kInstall));
}

std::string said(const ProcessResult& finished) {
  std::string line;
  for (const std::string_view part : split(trim(finished.errors), '\n')) {
    if (!line.empty()) line += "; ";
    line += trim(part);
    if (line.size() > kMuchToSay) return line.substr(0, kMuchToSay) + "…";
  }
  return line.empty() ? fmt::format("exit status {}", finished.status) : line;
}

bool of_another_version(const ProcessResult& finished) {
  return finished.errors.contains("version mismatch") || finished.errors.contains("unsupported version");
}

bool has_archive(Connection& connection) {
  return connection.run("SELECT to_regclass('config_center.position') IS NOT NULL")[0][0].as<bool>();
}

Result<Extent> extent_at(Connection& connection, const Server& server) {
  Extent out{.server = server.to_string()};
  TRY(const auto position, read_position(connection));
  if (!position) return out;
  out.cluster_id = position->cluster_id;
  out.revision = position->revision;
  out.at = position->at;
  out.has_rows = connection.run("SELECT EXISTS (SELECT FROM release) OR EXISTS (SELECT FROM audit)")[0][0].as<bool>();
  return out;
}

std::unexpected<Error> archive_exists(const Extent& there) {
  return fail(
      Code::already_exists,
      fmt::format(
          "the database at {} already has an archive, up to revision {}. To rename and replace it, add --replace. "
          "If the history was already restored with another node, nothing is left to do",
          there.server, there.revision));
}

// Makes the schema name available: drops an empty schema, and renames one with data. Returns the new name.
Result<std::string> set_aside_schema(Connection& connection, const Server& server, bool replace) {
  connection.begin();
  connection.run(fmt::format("SET LOCAL lock_timeout = '{}'", kLockTimeout));
  std::string aside;
  if (has_archive(connection)) {
    connection.run("LOCK TABLE position, release, audit IN ACCESS EXCLUSIVE MODE");
    TRY(const Extent there, extent_at(connection, server));
    if (there.has_rows && !replace) {
      connection.run("ROLLBACK");
      return archive_exists(there);
    }
    if (there.has_rows) {
      aside = "config_center_before_" + to_hex(random_bytes(4));
      connection.run("ALTER SCHEMA config_center RENAME TO " + aside);
    } else {
      connection.run("DROP SCHEMA config_center CASCADE");
    }
  } else {
    connection.run("DROP SCHEMA IF EXISTS config_center");  // fails if the schema has other objects
  }
  connection.commit();
  return aside;
}

// Restores the previous schema.
Result<> undo_set_aside(Connection& connection, const std::string& aside) {
  connection.begin();
  connection.run("DROP SCHEMA IF EXISTS config_center CASCADE");
  if (!aside.empty()) connection.run(fmt::format("ALTER SCHEMA {} RENAME TO config_center", aside));
  connection.commit();
  return {};
}

// At idle priority, a program on a busy machine may need much longer to connect than a node would wait.
std::string program_parameters(const Server& server, const Access& access) {
  return libpq_parameters(server, access) + " connect_timeout=60";
}

Result<> run_restore(const Primary& primary, const Options& options, const Path& dump, const Deadline& until) {
  const Access access = access_of(options);
  TRY(const ProcessResult finished,
      run({"pg_restore", "--no-password", "--single-transaction", "--exit-on-error", "--no-owner", "--no-privileges",
           "--no-tablespaces", "--dbname", program_parameters(primary.server(), access), dump.string()},
          &access, until));
  if (finished.good()) return {};
  return fail(of_another_version(finished) ? Code::invalid_argument : Code::unavailable,
              fmt::format("pg_restore to {}: {}{}", primary.server().to_string(), said(finished),
                          of_another_version(finished) ? fmt::format(": {}", kInstall) : ""));
}

Result<Extent> restored_extent(const Primary& primary, const std::string& cluster_id, const Clock& clock) {
  return primary.with(soon(clock), [&](Connection& connection) -> Result<Extent> {
    TRYV(schema_version(connection));  // a newer schema cannot be queried
    TRY(Extent now, extent_at(connection, primary.server()));
    if (!cluster_id.empty() && now.cluster_id == cluster_id) return now;
    return fail(Code::conflict,
                fmt::format("the dump contains the archive of another cluster, \"{}\", but the backup is of "
                            "{}: it is not used",
                            now.cluster_id, cluster_id));
  });
}

}  // namespace

Result<Extent> extent_of(const Options& options, const Clock& clock) {
  TRY(const Primary primary, Primary::find(options, clock, soon(clock)));
  return primary.with(
      soon(clock), [&](Connection& connection) -> Result<Extent> { return extent_at(connection, primary.server()); });
}

struct ArchiveSnapshot::Impl {
  Primary primary;
  Access access;
  Extent extent;
  std::string snapshot;
};

ArchiveSnapshot::ArchiveSnapshot(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ArchiveSnapshot::~ArchiveSnapshot() = default;
ArchiveSnapshot::ArchiveSnapshot(ArchiveSnapshot&&) noexcept = default;
ArchiveSnapshot& ArchiveSnapshot::operator=(ArchiveSnapshot&&) noexcept = default;

Result<ArchiveSnapshot> ArchiveSnapshot::hold(const Options& options, const Clock& clock) {
  TRY(Primary primary, Primary::find(options, clock, soon(clock)));
  auto impl = std::make_unique<Impl>(Impl{.primary = std::move(primary), .access = access_of(options)});
  TRYV(impl->primary.with(soon(clock), [&](Connection& connection) -> Result<> {
    connection.run(fmt::format("SET statement_timeout = '{}'", kLockTimeout));
    connection.run(fmt::format("SET lock_timeout = '{}'", kLockTimeout));
    connection.run("SET idle_in_transaction_session_timeout = 0");
    connection.begin("REPEATABLE READ READ ONLY");
    TRY(impl->extent, extent_at(connection, impl->primary.server()));
    if (impl->extent.cluster_id.empty()) {
      return fail(Code::unavailable,
                  fmt::format("the database at {} has no archive yet: no node has created one", impl->extent.server));
    }
    impl->snapshot = connection.run("SELECT pg_export_snapshot()")[0][0].as<std::string>();
    return {};
  }));
  return ArchiveSnapshot(std::move(impl));
}

const Extent& ArchiveSnapshot::extent() const {
  return impl_->extent;
}

Result<> ArchiveSnapshot::dump(const Path& to, const Deadline& until) const {
  const Server& server = impl_->primary.server();
  // The backup itself is compressed. Light compression here saves disk space until then.
  TRY(const ProcessResult finished,
      run({"pg_dump", "--no-password", "--format=custom", "--compress=1", "--schema=config_center", "--strict-names",
           "--no-owner", "--no-privileges", "--no-tablespaces", "--encoding=UTF8",
           fmt::format("--lock-wait-timeout={}", kLockTimeout), "--snapshot=" + impl_->snapshot,
           "--file=" + to.string(), "--dbname=" + program_parameters(server, impl_->access)},
          &impl_->access, until));
  if (finished.good()) return {};
  return fail(Code::unavailable, fmt::format("pg_dump of the archive at {}: {}{}", server.to_string(), said(finished),
                                             of_another_version(finished) ? fmt::format(": {}", kInstall) : ""));
}

Result<> read_dump(const Path& dump, const Deadline& until) {
  TRY(const ProcessResult finished, run({"pg_restore", "--file=/dev/null", dump.string()}, nullptr, until));
  if (finished.good()) return {};
  if (of_another_version(finished)) {
    return fail(Code::invalid_argument,
                fmt::format("cannot read the dump of the archive: {}: {}", said(finished), kInstall));
  }
  return fail(Code::corruption,
              fmt::format("the dump of the archive is damaged; pg_restore reports: {}", said(finished)));
}

Result<Extent> check_restore_dump(const Options& options, bool replace, const Clock& clock) {
  TRYV(run({"pg_restore", "--version"}, nullptr, {clock, clock.now() + kQueryTimeout}));
  TRY(Extent there, extent_of(options, clock));
  if (there.has_rows && !replace) return archive_exists(there);
  return there;
}

Result<RestoredDump> restore_dump(const Options& options, const RestoreDumpOptions& how, const Clock& clock,
                                  const Deadline& until) {
  TRYV(check_restore_dump(options, how.replace, clock));
  TRY(const Primary primary, Primary::find(options, clock, soon(clock)));
  RestoredDump out;
  TRY(out.set_aside, primary.with(soon(clock), [&](Connection& connection) -> Result<std::string> {
    connection.run(fmt::format("SET statement_timeout = '{}'", kLockTimeout));
    connection.run(fmt::format("SET lock_timeout = '{}'", kLockTimeout));
    // Takes the lock for creating the schema, so that no node creates one at the same time. Held until the connection
    // ends.
    connection.run("SELECT pg_advisory_lock(hashtext('config-center archive'))");
    return set_aside_schema(connection, primary.server(), how.replace);
  }));
  const auto restored = run_restore(primary, options, how.dump, until);
  auto now = restored ? restored_extent(primary, how.cluster_id, clock) : fail(restored.error());
  if (now) {
    out.extent = *std::move(now);
    return out;
  }
  const auto undone =
      primary.with(soon(clock), [&](Connection& connection) { return undo_set_aside(connection, out.set_aside); });
  if (undone) return fail(std::move(now).error().with_context("the database is unchanged"));
  return fail(std::move(now).error().with_context(
      out.set_aside.empty() ? "the database now has no archive"
                            : fmt::format("the previous archive is in the schema {} of the database", out.set_aside)));
}

}  // namespace cc::archive
