#include "store/state/queries/change_counts.h"

#include <algorithm>

#include "store/state/queries/queries_impl.h"

namespace cc::state {

Result<ChangeCounts> Queries::count_changes(Revision after, Timestamp since) const {
  return query_committed([&](Database& db) -> Result<ChangeCounts> {
    ChangeCounts counts{.revision = after};
    for (RowCursor rows =
             db.query("SELECT environment, state, count(*) FROM change INDEXED BY change_active "
                      "WHERE active GROUP BY 1, 2 UNION ALL "
                      "SELECT environment, iif(stop = '', 'baking', 'failing'), count(*) FROM change "
                      "INDEXED BY change_baking WHERE step_due <> 0 AND state = 'published' GROUP BY 1, 2");
         rows.next();)
      counts.active[{std::string(rows.get_string_view(0)), std::string(rows.get_string_view(1))}] = rows.get_uint(2);
    // Going backwards, the first call of a node ends at the changes from before its start.
    for (RowCursor rows = db.query("SELECT environment, iif(first_release <> 0, 'published', state), state_revision, "
                                   "updated, active, kind = 'rollback' AND author = 'system' FROM change "
                                   "WHERE state_revision > ? ORDER BY state_revision DESC",
                                   after);
         rows.next();) {
      counts.revision = std::max(counts.revision, rows.get_uint(2));
      if (rows.get_timestamp(3) < since) break;
      if (rows.get_bool(5)) ++counts.ended[{std::string(rows.get_string_view(0)), "rolled_back"}];
      if (!rows.get_bool(4))
        ++counts.ended[{std::string(rows.get_string_view(0)), std::string(rows.get_string_view(1))}];
    }
    return counts;
  });
}

}  // namespace cc::state
