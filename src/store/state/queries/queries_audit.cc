// Queries for audit records, latest first.
#include <limits>

#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/tables/audit_columns.h"

namespace cc::state {

Result<Page<AuditRecord>> Queries::list_audit_records(const AuditFilter& filter, const PageRequest& page,
                                                      std::uint64_t after_id) const {
  TRY(const std::uint64_t before,
      decode_numeric_cursor(page, kAuditPageCursorTag, std::numeric_limits<std::int64_t>::max()));
  const SearchIndexReader::CandidateFilter selection{.table = IndexedTable::audit,
                                                     .query = build_audit_index_query(filter),
                                                     .since = filter.start_time,
                                                     .until = filter.end_time,
                                                     .after_id = after_id,
                                                     .before_id = before};
  return query_indexed([&](Database& db, const SearchIndexReader& index) -> Result<Page<AuditRecord>> {
    Page<AuditRecord> found;
    const auto name = [](const AuditRecord& record) { return std::to_string(record.id); };
    AuditRecord record;
    index.for_each_candidate_range(selection, [&](std::uint64_t first, std::uint64_t last) {
      // The tables are merged, latest first. With the filter in SQL, SQLite would first search each table for its
      // latest match, and read all of a table without a match.
      for (RowCursor rows = db.query(CC_ALL_AUDITS("id BETWEEN ?1 AND ?2") " ORDER BY id DESC", first, last);
           rows.next();) {
        kAuditTable.read(rows, record);
        if (filter.matches(record) && !try_add_to_page(found, page.limit, kAuditPageCursorTag, record, name))
          return false;
      }
      return true;
    });
    return found;
  });
}

Result<std::vector<LoginRecord>> Queries::list_recent_logins(std::size_t limit) const {
  return query_committed([&](Database& db) -> Result<std::vector<LoginRecord>> {
    std::vector<LoginRecord> logins;
    // Only from the latest rows: the table has no limit, and the start of the node waits for this.
    RowCursor rows = db.query(
        "SELECT actor, address FROM (SELECT id, actor, address, action, outcome FROM attempt ORDER BY id DESC "
        "LIMIT 250000) WHERE action = 'login' AND outcome = 'done' GROUP BY actor, address "
        "ORDER BY max(id) DESC LIMIT ?",
        limit);
    while (rows.next())
      logins.push_back({.user = rows.get_string(0), .client_ip = rows.get_string(1)});
    return logins;
  });
}

}  // namespace cc::state
