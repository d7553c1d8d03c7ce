// Queries for environments, applications, clusters and totals.

#include <fmt/format.h>

#include "store/state/apply/environment_rows.h"
#include "store/state/errors.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/checksum.h"
#include "store/state/sqlite/columns.h"

namespace cc::state {
namespace {

constexpr char kByApplication = 'a';

constexpr auto kEnvironmentKeysTable = table_of<EnvironmentKeys>(
    "environment_keys", column("application", &EnvironmentKeys::application),
    column<LinesCodec>("patterns", &EnvironmentKeys::patterns), column("revision", &EnvironmentKeys::revision));

}  // namespace

Result<std::vector<Environment>> Queries::environments() const {
  return query([](Database& db) -> Result<std::vector<Environment>> { return all_environments(db); });
}

Result<Page<Application>> Queries::applications(const PageRequest& page,
                                                const std::function<bool(const std::string& name)>& visible) const {
  TRY(const std::string after, decode_cursor(page, kByApplication));
  return query([&](Database& db) -> Result<Page<Application>> {
    Page<Application> found;
    const auto name = [](const Application& application) { return application.name; };
    walk_applications(db, after, [&](Application application) {
      if (visible && !visible(application.name)) return true;
      return add_to_page(found, page.limit, kByApplication, std::move(application), name);
    });
    return found;
  });
}

Result<Application> Queries::application(const std::string& name) const {
  return query([&](Database& db) -> Result<Application> {
    auto found = find_application(db, name);
    if (!found) return fail(errors::ApplicationNotFound{.name = name});
    return *std::move(found);
  });
}

Result<> Queries::add_last_changes(std::span<Application> applications, const Visible& visible) const {
  return query([&](Database& db) -> Result<> {
    for (const Environment& environment : all_environments(db)) {
      for (Application& application : applications) {
        if (!visible({.environment = environment.name, .application = application.name, .cluster = {}, .name = {}}))
          continue;
        Rows rows = db.query(
            "SELECT time FROM change_log WHERE environment = ? AND application = ? ORDER BY revision DESC LIMIT 1",
            environment.name, application.name);
        if (rows.next()) application.changed = std::max(application.changed, std::optional(rows.time(0)));
      }
    }
    return {};
  });
}

Result<std::string> Queries::comment_of(Revision revision, const std::string& environment,
                                        const std::string& application) const {
  return query([&](Database& db) -> Result<std::string> {
    Rows rows =
        db.query("SELECT comment FROM change_log WHERE environment = ? AND application = ? AND revision = ? LIMIT 1",
                 environment, application, revision);
    return rows.next() ? rows.text(0) : std::string();
  });
}

Result<bool> Queries::has_releases(const std::string& application) const {
  return query([&](Database& db) -> Result<bool> {
    // Deleted configs keep their row. The environment, which is the first part of a key, may be deleted, too.
    const auto first_key_from = [&](const std::string& text) {
      Rows rows = db.query("SELECT min(key) FROM config WHERE key >= ?", text);
      return rows.next() ? rows.text(0) : std::string();
    };
    for (std::string key = first_key_from(""); !key.empty();) {
      const std::string environment(parts_of(key).environment),
          prefix = fmt::format("{}/{}/", environment, application);
      if (first_key_from(prefix).starts_with(prefix)) return true;
      key = first_key_from(environment + static_cast<char>('/' + 1));
    }
    return false;
  });
}

Result<std::vector<EnvironmentKeys>> Queries::environment_keys() const {
  return query([](Database& db) -> Result<std::vector<EnvironmentKeys>> {
    return all_rows<kEnvironmentKeysTable, "ORDER BY application">(db);
  });
}

Result<std::vector<ImportedRelease>> Queries::imported_releases(const std::string& prefix) const {
  return query([&](Database& db) -> Result<std::vector<ImportedRelease>> {
    std::vector<ImportedRelease> found;
    Rows rows = db.query("SELECT key, revision, sha256, source FROM imported WHERE key >= ? ORDER BY key", prefix);
    while (rows.next() && rows.view(0).starts_with(prefix))
      found.push_back(
          {.key = rows.text(0), .revision = rows.number(1), .sha256 = rows.text(2), .source = rows.text(3)});
    return found;
  });
}

Result<std::vector<Cluster>> Queries::clusters(const std::string& environment, const std::string& application) const {
  return query(
      [&](Database& db) -> Result<std::vector<Cluster>> { return find_clusters(db, environment, application); });
}

Result<Queries::Checksum> Queries::checksum() const {
  return query([](Database& db) -> Result<Checksum> {
    return Checksum{.applied = db.number("SELECT applied FROM position"),
                    .revision = db.number("SELECT revision FROM position"),
                    .sha256 = checksum_of(db)};
  });
}

Result<Queries::Counts> Queries::counts() const {
  return query_committed([](Database& db) -> Result<Counts> {
    return Counts{.environments = db.number("SELECT count(*) FROM environment"),
                  .applications = db.number("SELECT count(*) FROM application"),
                  .releases = db.number("SELECT count(*) FROM release"),
                  .drafts = db.number("SELECT count(*) FROM draft"),
                  .users = db.number("SELECT count(*) FROM user"),
                  .keys = db.number("SELECT count(*) FROM access_key WHERE revoked = 0"),
                  .audit_records = db.number("SELECT sum(records) FROM audit_share")};
  });
}

}  // namespace cc::state
