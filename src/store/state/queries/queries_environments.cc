// Queries for environments, applications, clusters and totals.

#include <fmt/format.h>

#include "store/state/tables/environment_rows.h"
#include "store/state/errors.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/checksum.h"
#include "store/state/sqlite/table_statements.h"

namespace cc::state {
namespace {

constexpr char kApplicationCursor = 'a';

constexpr auto kEnvironmentKeysTable = make_table<EnvironmentKeys>(
    "environment_keys", column("application", &EnvironmentKeys::application),
    column<LineListCodec>("patterns", &EnvironmentKeys::patterns), column("revision", &EnvironmentKeys::revision));

}  // namespace

Result<std::vector<Environment>> Queries::list_environments() const {
  return query([](Database& db) -> Result<std::vector<Environment>> { return load_environments(db); });
}

Result<Page<Application>> Queries::list_applications(const PageRequest& page,
                                                const std::function<bool(const std::string& name)>& visible) const {
  TRY(const std::string after, decode_cursor(page, kApplicationCursor));
  return query([&](Database& db) -> Result<Page<Application>> {
    Page<Application> found;
    const auto name = [](const Application& application) { return application.name; };
    for_each_application(db, after, [&](Application application) {
      if (visible && !visible(application.name)) return true;
      return add_to_page(found, page.limit, kApplicationCursor, std::move(application), name);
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

Result<> Queries::fill_last_change_times(std::span<Application> applications, const VisibilityFilter& visible) const {
  return query([&](Database& db) -> Result<> {
    for (const Environment& environment : load_environments(db)) {
      for (Application& application : applications) {
        if (!visible({.environment = environment.name, .application = application.name, .cluster = {}, .name = {}}))
          continue;
        Rows rows = db.query(
            "SELECT time FROM change_log WHERE environment = ? AND application = ? ORDER BY revision DESC LIMIT 1",
            environment.name, application.name);
        if (rows.next()) application.last_changed_at = std::max(application.last_changed_at, std::optional(rows.get_time(0)));
      }
    }
    return {};
  });
}

Result<std::string> Queries::get_revision_comment(Revision revision, const std::string& environment,
                                        const std::string& application) const {
  return query([&](Database& db) -> Result<std::string> {
    Rows rows =
        db.query("SELECT comment FROM change_log WHERE environment = ? AND application = ? AND revision = ? LIMIT 1",
                 environment, application, revision);
    return rows.next() ? rows.get_string(0) : std::string();
  });
}

Result<bool> Queries::has_releases(const std::string& application) const {
  return query([&](Database& db) -> Result<bool> {
    // Deleted configs keep their row. The environment, which is the first part of a key, may be deleted, too.
    const auto first_address_from = [&](const std::string& text) {
      Rows rows = db.query("SELECT min(key) FROM config WHERE key >= ?", text);
      return rows.next() ? rows.get_string(0) : std::string();
    };
    for (std::string address = first_address_from(""); !address.empty();) {
      const std::string environment(split_address(address).environment),
          prefix = fmt::format("{}/{}/", environment, application);
      if (first_address_from(prefix).starts_with(prefix)) return true;
      address = first_address_from(environment + static_cast<char>('/' + 1));
    }
    return false;
  });
}

Result<std::vector<EnvironmentKeys>> Queries::list_environment_keys() const {
  return query([](Database& db) -> Result<std::vector<EnvironmentKeys>> {
    return load_rows<kEnvironmentKeysTable, "ORDER BY application">(db);
  });
}

Result<std::vector<ImportedRelease>> Queries::list_imported_releases(const std::string& prefix) const {
  return query([&](Database& db) -> Result<std::vector<ImportedRelease>> {
    std::vector<ImportedRelease> found;
    Rows rows = db.query("SELECT key, revision, sha256, source FROM imported WHERE key >= ? ORDER BY key", prefix);
    while (rows.next() && rows.get_view(0).starts_with(prefix))
      found.push_back(
          {.address = rows.get_string(0), .revision = rows.get_uint(1), .sha256 = rows.get_string(2), .source = rows.get_string(3)});
    return found;
  });
}

Result<std::vector<Cluster>> Queries::list_clusters(const std::string& environment, const std::string& application) const {
  return query(
      [&](Database& db) -> Result<std::vector<Cluster>> { return find_clusters(db, environment, application); });
}

Result<Queries::Checksum> Queries::checksum() const {
  return query([](Database& db) -> Result<Checksum> {
    return Checksum{.applied_index = db.query_uint("SELECT applied FROM position"),
                    .revision = db.query_uint("SELECT revision FROM position"),
                    .sha256 = compute_state_checksum(db)};
  });
}

Result<Queries::Counts> Queries::counts() const {
  return query_committed([](Database& db) -> Result<Counts> {
    return Counts{.environments = db.query_uint("SELECT count(*) FROM environment"),
                  .applications = db.query_uint("SELECT count(*) FROM application"),
                  .releases = db.query_uint("SELECT count(*) FROM release"),
                  .drafts = db.query_uint("SELECT count(*) FROM draft"),
                  .users = db.query_uint("SELECT count(*) FROM user"),
                  .access_keys = db.query_uint("SELECT count(*) FROM access_key WHERE revoked = 0"),
                  .audit_records = db.query_uint("SELECT sum(records) FROM audit_share")};
  });
}

}  // namespace cc::state
