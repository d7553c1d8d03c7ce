// Queries for audit records, newest first.
#include <algorithm>
#include <limits>

#include "model/change_request.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/queries/read_audit.h"

namespace cc::state {
namespace {

bool is_as_wanted(const std::string& wanted, std::string_view given) {
  return wanted.empty() || wanted == given;
}

bool is_of_change_request_in(const AuditFilter::Place& place, const Rows& rows) {
  return !place.application.empty() && rows.view(5).starts_with("change_request.") &&
         parts_of(rows.view(6)).environment == place.environment &&
         applications_of_event(rows.view(10)).contains(place.application);
}

bool matches(const AuditFilter& filter, std::string_view target_begins, const AuditFilter::Place& place,
             const Rows& rows) {
  const Wall time = rows.time(1);
  if (filter.emergency && !rows.view(10).contains(R"("emergency":true)")) return false;
  const bool is_of_config = rows.view(5).starts_with("config.") || rows.view(5).starts_with("gray.");
  if (filter.team_changes && !rows.view(5).starts_with("team.")) return false;
  if (filter.config_changes && (!is_of_config || rows.number(11) == 0)) return false;
  return (!filter.from || time >= *filter.from) && (!filter.to || time < *filter.to) &&
         is_as_wanted(filter.actor, rows.view(2)) && is_as_wanted(filter.action, rows.view(5)) &&
         is_as_wanted(filter.outcome, rows.view(7)) &&
         (is_as_wanted(filter.target, rows.view(6)) || rows.view(6).starts_with(target_begins) ||
          is_of_change_request_in(place, rows));
}

}  // namespace

Result<Page<AuditRecord>> Queries::audit(const AuditFilter& filter, const PageRequest& page,
                                         std::uint64_t newer_than) const {
  TRY(const std::uint64_t before, decode_numbered_cursor(page, kByRecord, std::numeric_limits<std::int64_t>::max()));
  const std::string target_begins = filter.target_begins();
  const AuditFilter::Place place = filter.application_place();
  return query([&](Database& db) -> Result<Page<AuditRecord>> {
    Page<AuditRecord> found;
    // The tables are merged, newest first. With the filter in SQL, SQLite would first search each table for its newest
    // match, and read all of a table without a match.
    Rows rows = db.query(CC_ALL_AUDITS("id < ?1 AND id > ?2") " ORDER BY id DESC", before, newer_than);
    const auto name = [](const AuditRecord& record) { return std::to_string(record.id); };
    while (rows.next()) {
      if (matches(filter, target_begins, place, rows) &&
          !add_to_page(found, page.limit, kByRecord, kAuditTable.read(rows), name))
        break;
    }
    return found;
  });
}

Result<std::vector<LoginAddress>> Queries::recent_logins(std::size_t limit) const {
  return query_committed([&](Database& db) -> Result<std::vector<LoginAddress>> {
    std::vector<LoginAddress> logins;
    // Only from the newest rows: the table has no limit, and the start of the node waits for this.
    Rows rows = db.query(
        "SELECT actor, address FROM (SELECT id, actor, address, action, outcome FROM attempt ORDER BY id DESC "
        "LIMIT 250000) WHERE action = 'login' AND outcome = 'done' GROUP BY actor, address "
        "ORDER BY max(id) DESC LIMIT ?",
        limit);
    while (rows.next())
      logins.push_back({.user = rows.text(0), .address = rows.text(1)});
    return logins;
  });
}

}  // namespace cc::state
