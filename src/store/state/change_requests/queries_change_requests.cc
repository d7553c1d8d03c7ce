// Queries for change requests, newest first.
#include <algorithm>
#include <limits>

#include "store/state/change_requests/approvals.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/errors.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

constexpr char kByNumber = 'c';

bool is_wanted(const ChangeRequestFilter& filter, const ChangeRequest& request) {
  const auto is = [](const std::string& wanted, const std::string& given) { return wanted.empty() || wanted == given; };
  const bool has_status =
      filter.status.empty() ? !request.is_closed() : filter.status == "all" || filter.status == request.status;
  return has_status && is(filter.environment, request.environment) && is(filter.author, request.author) &&
         (filter.application.empty() || std::ranges::any_of(request.configs, [&](const ProposedConfig& config) {
            return config.key.application == filter.application;
          }));
}

}  // namespace

Result<Page<ChangeRequest>> Queries::change_requests(const ChangeRequestFilter& filter, const PageRequest& page,
                                                     const Visible& visible) const {
  TRY(const std::uint64_t before, decode_numbered_cursor(page, kByNumber, std::numeric_limits<std::int64_t>::max()));
  return query([&](Database& db) -> Result<Page<ChangeRequest>> {
    Page<ChangeRequest> found;
    // Each open console asks for the waiting ones after each commit, so closed ones are not read for that.
    Rows rows =
        filter.status.empty()
            ? db.query("SELECT " CC_CHANGE_REQUEST_COLUMNS
                       " FROM change_request WHERE number IN (SELECT number FROM change_request WHERE status IN "
                       "('open', 'sent_back')) AND number < ? ORDER BY number DESC",
                       before)
            : db.query("SELECT " CC_CHANGE_REQUEST_COLUMNS " FROM change_request WHERE number < ? ORDER BY number DESC",
                       before);
    const auto name = [](const ChangeRequest& request) { return std::to_string(request.number); };
    while (rows.next()) {
      const log::ChangeRequest body = read_change_request_body(rows);
      ChangeRequest request = read_change_request(rows, body);
      const bool shown = !visible || std::ranges::all_of(request.configs, [&](const ProposedConfig& config) {
        return visible(config.key);
      });
      if (!shown || !is_wanted(filter, request)) continue;
      put_review(db, body, request);
      if (filter.waiting && !waits_for_user(db, request, body, filter.caller)) continue;
      if (!add_to_page(found, page.limit, kByNumber, std::move(request), name)) break;
    }
    return found;
  });
}

Result<ChangeRequest> Queries::change_request(std::uint64_t number, const Visible& with_content) const {
  return query([&](Database& db) -> Result<ChangeRequest> {
    Rows rows = db.query("SELECT " CC_CHANGE_REQUEST_COLUMNS " FROM change_request WHERE number = ?", number);
    if (!rows.next()) return fail(errors::ChangeRequestNotFound{.number = number});
    const log::ChangeRequest body = read_change_request_body(rows);
    ChangeRequest request = read_change_request(rows, body);
    put_review(db, body, request);
    put_events(db, request);
    put_contents(db, with_content, request);  // `rows` is still open, so this reads the same commit
    return request;
  });
}

Result<std::vector<std::string>> Queries::possible_approvers(std::uint64_t number, std::size_t limit) const {
  return query([&](Database& db) -> Result<std::vector<std::string>> {
    const auto request = find_change_request_body(db, number);
    if (!request || request->is_closed()) return std::vector<std::string>();
    return find_possible_approvers(db, request->body, limit);
  });
}

Result<std::vector<DueChangeRequest>> Queries::due_change_requests(Wall now) const {
  return query_committed([&](Database& db) -> Result<std::vector<DueChangeRequest>> {
    std::vector<DueChangeRequest> due;
    Rows rows = db.query("SELECT number, due FROM change_request WHERE due <> 0 AND due <= ? ORDER BY due, number",
                         milliseconds(now));
    while (rows.next())
      due.push_back({.number = rows.number(0), .due = rows.time(1)});
    return due;
  });
}

}  // namespace cc::state
