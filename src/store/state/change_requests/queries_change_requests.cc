// Queries for change requests, latest first.
#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "store/state/change_requests/approvals.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/errors.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/tables/environment_rows.h"

namespace cc::state {
namespace {

constexpr char kChangeRequestCursor = 'c';

bool matches_filter(const ChangeRequestFilter& filter, const VisibilityFilter& visibility_filter,
                    const ChangeRequest& request) {
  const auto is = [](const std::string& expected, const std::string& actual) {
    return expected.empty() || expected == actual;
  };
  const bool has_status = filter.status == "all" || filter.status == request.status ||
                          filter.status == (request.is_closed() ? "closed" : "");
  return has_status && is(filter.environment, request.environment) && is(filter.author, request.author) &&
         std::ranges::any_of(request.configs, [&](const ProposedConfig& config) {
           return is(filter.application, config.address.application) &&
                  (!visibility_filter || visibility_filter(config.address));
         });
}

}  // namespace

Result<Page<ChangeRequest>> Queries::list_change_requests(const ChangeRequestFilter& filter, const PageRequest& page,
                                                          const VisibilityFilter& visibility_filter) const {
  TRY(const std::uint64_t before,
      decode_numeric_cursor(page, kChangeRequestCursor, std::numeric_limits<std::int64_t>::max()));
  return query([&](Database& db) -> Result<Page<ChangeRequest>> {
    Page<ChangeRequest> found;
    ChangeRulesCache rules;
    // Each open console asks for the waiting ones often, so closed ones are not read for that.
    RowCursor rows =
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
      if (!matches_filter(filter, visibility_filter, request)) continue;
      fill_review(db, rules, body, request);
      if (filter.awaiting_caller && !is_waiting_for_user(db, request, body, filter.caller)) continue;
      if (visibility_filter) remove_hidden_configs(request, visibility_filter);
      if (!try_add_to_page(found, page.limit, kChangeRequestCursor, std::move(request), name)) break;
    }
    return found;
  });
}

Result<ChangeRequest> Queries::get_change_request(std::uint64_t number,
                                                  const VisibilityFilter& content_visibility) const {
  return query([&](Database& db) -> Result<ChangeRequest> {
    RowCursor rows = db.query("SELECT " CC_CHANGE_REQUEST_COLUMNS " FROM change_request WHERE number = ?", number);
    if (!rows.next()) return fail(errors::ChangeRequestNotFound{.number = number});
    const log::ChangeRequest body = read_change_request_body(rows);
    ChangeRequest request = read_change_request(rows, body);
    ChangeRulesCache rules;
    fill_review(db, rules, body, request);
    fill_events(db, request);
    fill_contents(db, content_visibility, request);  // `rows` is still open, so this reads the same commit
    return request;
  });
}

Result<EligibleApprovers> Queries::find_eligible_approvers(std::uint64_t change_request_number,
                                                           const VisibilityFilter& visibility_filter,
                                                           std::size_t limit) const {
  return query([&](Database& db) -> Result<EligibleApprovers> {
    const auto request = find_change_request_body(db, change_request_number);
    if (!request || request->is_closed()) return EligibleApprovers();
    return collect_eligible_approvers(db, *request, visibility_filter, limit);
  });
}

Result<std::vector<TeamRulesInfo>> Queries::list_team_rules(const VisibilityFilter& visibility_filter) const {
  return query([&](Database& db) -> Result<std::vector<TeamRulesInfo>> {
    std::map<std::string, std::vector<std::string>> applications;  // by team
    for (RowCursor rows =
             db.query("SELECT team, name FROM application WHERE team IN (SELECT team FROM team_rule) ORDER BY name");
         rows.next();)
      applications[rows.get_string(0)].push_back(rows.get_string(1));
    std::multimap<std::string, std::pair<std::string, std::string>> owned;  // by team: application and config
    for (RowCursor rows = db.query("SELECT name FROM application WHERE config_teams <> '' ORDER BY name");
         rows.next();) {
      const Application shared = find_application(db, rows.get_string(0)).value_or(Application{});
      for (const auto& [config, owner] : shared.config_teams)
        owned.emplace(owner, std::pair(shared.name, config));
    }
    ChangeRulesCache rules;
    std::vector<TeamRulesInfo> all;
    for (RowCursor rows = db.query("SELECT environment, team FROM team_rule ORDER BY environment, team");
         rows.next();) {
      const std::string environment = rows.get_string(0), team = rows.get_string(1);
      std::vector<std::string> names = applications[team];
      std::erase_if(
          names, [&](const std::string& name) { return !visibility_filter(ConfigAddress{environment, name, {}, {}}); });
      std::vector<std::string> configs;
      for (auto [at, end] = owned.equal_range(team); at != end; ++at) {
        const auto& [shared, config] = at->second;
        if (visibility_filter(ConfigAddress{environment, shared, {}, {}}))
          configs.push_back(fmt::format("{}/{}", shared, config));
      }
      if (!names.empty() || !configs.empty())
        all.push_back({rules.get_for_team(db, environment, team), std::move(names), std::move(configs)});
    }
    return all;
  });
}

Result<std::vector<DueChangeRequest>> Queries::list_due_change_requests(Timestamp now) const {
  return query_committed([&](Database& db) -> Result<std::vector<DueChangeRequest>> {
    std::vector<DueChangeRequest> due;
    RowCursor rows = db.query("SELECT number, due FROM change_request WHERE due <> 0 AND due <= ? ORDER BY due, number",
                              to_unix_ms(now));
    while (rows.next())
      due.push_back({.number = rows.get_uint(0), .due_at = rows.get_timestamp(1)});
    return due;
  });
}

}  // namespace cc::state
