// Queries for environments, applications, clusters and totals.

#include <fmt/format.h>

#include "store/state/errors.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/checksum.h"
#include "store/state/sqlite/table_statements.h"
#include "store/state/tables/environment_rows.h"

namespace cc::state {
namespace {

constexpr char kApplicationCursor = 'a';

constexpr auto kEnvironmentKeysTable = make_table<EnvironmentSpecificKeyPatterns>(
    "environment_keys", column("application", &EnvironmentSpecificKeyPatterns::application),
    column<LineListCodec>("patterns", &EnvironmentSpecificKeyPatterns::patterns),
    column("revision", &EnvironmentSpecificKeyPatterns::revision));

}  // namespace

Result<std::vector<Environment>> Queries::list_environments() const {
  return query([](Database& db) -> Result<std::vector<Environment>> { return load_environments(db); });
}

Result<std::optional<Error>> Queries::find_declaration_error(const std::string& environment,
                                                             const std::string& application) const {
  return query([&](Database& db) -> Result<std::optional<Error>> {
    const Result<> allowed = check_application_declared(db, environment, application);
    return allowed ? std::optional<Error>() : std::optional<Error>(allowed.error());
  });
}

Result<Page<Application>> Queries::list_applications(
    const PageRequest& page, const std::function<bool(const std::string& name)>& visibility_filter) const {
  TRY(const std::string after, decode_cursor(page, kApplicationCursor));
  return query([&](Database& db) -> Result<Page<Application>> {
    Page<Application> found;
    const auto name = [](const Application& application) { return application.name; };
    for_each_application(db, after, [&](Application application) {
      if (visibility_filter && !visibility_filter(application.name)) return true;
      return try_add_to_page(found, page.limit, kApplicationCursor, std::move(application), name);
    });
    return found;
  });
}

Result<Application> Queries::get_application(const std::string& name) const {
  return query([&](Database& db) -> Result<Application> {
    auto found = find_application(db, name);
    if (!found) return fail(errors::ApplicationNotFound{.name = name});
    return *std::move(found);
  });
}

Result<> Queries::fill_last_change_times(std::span<Application> applications,
                                         const VisibilityFilter& visibility_filter) const {
  return query([&](Database& db) -> Result<> {
    for (const Environment& environment : load_environments(db)) {
      for (Application& application : applications) {
        if (!visibility_filter(
                {.environment = environment.name, .application = application.name, .cluster = {}, .name = {}}))
          continue;
        RowCursor rows = db.query(
            "SELECT updated FROM change WHERE environment = ? AND application = ? AND state NOT IN ('open', 'closed') "
            "ORDER BY state_revision DESC LIMIT 1",
            environment.name, application.name);
        if (rows.next())
          application.last_changed_at = std::max(application.last_changed_at, std::optional(rows.get_timestamp(0)));
      }
    }
    return {};
  });
}

Result<std::string> Queries::get_revision_comment(Revision revision, const std::string& environment,
                                                  const std::string& application) const {
  return query([&](Database& db) -> Result<std::string> {
    return db.query_string(
        "SELECT title FROM change WHERE environment = ? AND application = ? AND state_revision = ? "
        "AND state NOT IN ('open', 'closed') ORDER BY state = 'stopped' LIMIT 1",
        environment, application, revision);
  });
}

Result<std::vector<EnvironmentSpecificKeyPatterns>> Queries::list_environment_key_patterns() const {
  return query([](Database& db) -> Result<std::vector<EnvironmentSpecificKeyPatterns>> {
    return load_rows<kEnvironmentKeysTable, "ORDER BY application">(db);
  });
}

Result<std::vector<ImportedRelease>> Queries::list_imported_releases(const std::string& address_prefix) const {
  return query([&](Database& db) -> Result<std::vector<ImportedRelease>> {
    std::vector<ImportedRelease> found;
    RowCursor rows =
        db.query("SELECT key, revision, sha256, source FROM imported WHERE key >= ? ORDER BY key", address_prefix);
    while (rows.next() && rows.get_string_view(0).starts_with(address_prefix))
      found.push_back({.address = rows.get_string(0),
                       .revision = rows.get_uint(1),
                       .sha256 = rows.get_string(2),
                       .source = rows.get_string(3)});
    return found;
  });
}

Result<std::vector<ConfigCluster>> Queries::list_clusters(const std::string& environment,
                                                          const std::string& application) const {
  return query(
      [&](Database& db) -> Result<std::vector<ConfigCluster>> { return load_clusters(db, environment, application); });
}

Result<Queries::Checksum> Queries::compute_checksum() const {
  return query([](Database& db) -> Result<Checksum> {
    return Checksum{.applied_index = db.query_uint("SELECT applied FROM position"),
                    .revision = db.query_uint("SELECT revision FROM position"),
                    .sha256 = compute_state_checksum(db)};
  });
}

Result<Queries::RowCounts> Queries::count_rows() const {
  return query_committed([](Database& db) -> Result<RowCounts> {
    return RowCounts{.environments = db.query_uint("SELECT count(*) FROM environment"),
                     .applications = db.query_uint("SELECT count(*) FROM application"),
                     .releases = db.query_uint("SELECT count(*) FROM release"),
                     .drafts = db.query_uint("SELECT count(*) FROM draft"),
                     .users = db.query_uint("SELECT count(*) FROM user"),
                     .access_keys = db.query_uint("SELECT count(*) FROM access_key WHERE revoked = 0"),
                     .audit_records = db.query_uint("SELECT sum(records) FROM audit_share")};
  });
}

}  // namespace cc::state
