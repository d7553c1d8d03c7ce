#include "server/node/backend_check.h"

#include "server/archive/access_check.h"
#include "server/node/backup/archive_backup.h"
#include "server/node/edge_copy_factory.h"
#include "server/node/errors.h"
#include "server/redis/access_check.h"

namespace cc::node {

Result<std::vector<BackendCheckResult>> check_backends(const Settings& settings, const Clock& clock) {
  std::vector<BackendCheckResult> usable;
  std::vector<Error> problems;
  if (!settings.database.host.empty()) {
    const auto primary = archive::check_primary_access(make_archive_options(settings), clock);
    primary ? usable.push_back({.backend_name = "PostgreSQL", .primary_endpoint = *primary, .warning = {}})
            : problems.push_back(primary.error());
  }
  TRY(const auto servers, make_redis_options(settings));
  if (servers) {
    const auto checked = redis::check_access(*servers, settings.cache.key_prefix, clock);
    checked ? usable.push_back(
                  {.backend_name = "Redis", .primary_endpoint = checked->primary_endpoint, .warning = checked->warning})
            : problems.push_back(checked.error());
  }
  if (problems.size() == 1) return fail(Code::conflict, problems[0]);
  if (!problems.empty()) return fail(errors::DatabaseAndCacheUnusable{.database = problems[0], .cache = problems[1]});
  return usable;
}

}  // namespace cc::node
