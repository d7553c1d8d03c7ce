#include "store/state/queries/application_contents.h"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "store/state/queries/queries_impl.h"

namespace cc::state {

// The addresses in the directory D are those between "D/" and "D0", because '0' is the character after '/'.

ScopeSet find_applications_with_configs(Database& db, const ScopeSet& scopes) {
  ScopeSet found;
  for (const auto& [environment, application] : scopes) {
    for (std::string from = environment.empty() ? "" : environment + '/';;) {
      RowCursor rows = db.query(
          "SELECT key FROM config WHERE key >= ?1 UNION ALL SELECT key FROM overlay WHERE key >= ?1 ORDER BY key LIMIT "
          "1",
          from);
      if (!rows.next()) break;
      const ConfigAddressParts first = split_config_address(rows.get_string_view(0));
      if (!environment.empty() && first.environment != environment) break;
      if (application.empty()) {
        found.emplace(first.environment, first.application);
        from = fmt::format("{}/{}0", first.environment, first.application);
        continue;
      }
      const std::string directory = fmt::format("{}/{}", first.environment, application);
      if (db.has_row("SELECT 1 FROM config WHERE key > ?1 || '/' AND key < ?1 || '0' UNION ALL "
                     "SELECT 1 FROM overlay WHERE key > ?1 || '/' AND key < ?1 || '0'",
                     directory))
        found.emplace(first.environment, application);
      from = fmt::format("{}0", first.environment);
    }
  }
  return found;
}

Result<std::vector<ApplicationContents>> Queries::list_application_contents(const ScopeSet& scopes) const {
  return query([&](Database& db) -> Result<std::vector<ApplicationContents>> {
    std::size_t remaining_rows = 50'000;  // about 0.1 s
    const auto finds_secret = [&](RowCursor rows) {
      for (; rows.next(); --remaining_rows) {
        if (remaining_rows == 0 || rows.get_bool(0)) return true;
      }
      return false;
    };
    std::vector<ApplicationContents> found;
    for (const auto& [environment, application] : find_applications_with_configs(db, scopes)) {
      const std::string directory = fmt::format("{}/{}", environment, application);
      // Contents with encrypted values are never compressed, so they are in the column `content`.
      const bool has_secrets =
          finds_secret(db.query("SELECT r.secret OR instr(r.content, CAST('SEALED(' AS BLOB)) > 0 FROM config c "
                                "CROSS JOIN release r ON r.config = c.number "
                                "WHERE c.key > ?1 || '/' AND c.key < ?1 || '0'",
                                directory)) ||
          finds_secret(db.query("SELECT secret OR instr(content, CAST('SEALED(' AS BLOB)) > 0 FROM change_edit "
                                "WHERE key > ?1 || '/' AND key < ?1 || '0' AND content_id <> 0",
                                directory));
      found.push_back(
          {.environment = environment,
           .application = application,
           .has_secrets = has_secrets,
           .has_unpublished_contents = db.has_row("SELECT 1 FROM change_edit WHERE key > ?1 || '/' AND key < ?1 || '0' "
                                                  "AND content_id <> 0 AND version = 0",
                                                  directory)});
    }
    return found;
  });
}

}  // namespace cc::state
