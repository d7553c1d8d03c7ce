// Queries for change requests, newest first.
#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "store/state/apply/environment_rows.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/errors.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

constexpr char kByNumber = 'c';

bool is_wanted(const ChangeRequestFilter& filter, const Visible& visible, const ChangeRequest& request) {
  const auto is = [](const std::string& wanted, const std::string& given) { return wanted.empty() || wanted == given; };
  const bool has_status = filter.status == "all" || filter.status == request.status ||
                          filter.status == (request.is_closed() ? "closed" : "");
  return has_status && is(filter.environment, request.environment) && is(filter.author, request.author) &&
         std::ranges::any_of(request.configs, [&](const ProposedConfig& config) {
           return is(filter.application, config.key.application) && (!visible || visible(config.key));
         });
}

}  // namespace

Result<Page<ChangeRequest>> Queries::change_requests(const ChangeRequestFilter& filter, const PageRequest& page,
                                                     const Visible& visible) const {
  TRY(const std::uint64_t before, decode_numbered_cursor(page, kByNumber, std::numeric_limits<std::int64_t>::max()));
  return query([&](Database& db) -> Result<Page<ChangeRequest>> {
    Page<ChangeRequest> found;
    ChangeRulesCache rules;
    // Each open console asks for the waiting ones often, so closed ones are not read for that.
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
      if (!is_wanted(filter, visible, request)) continue;
      put_review(db, rules, body, request);
      if (filter.waiting && !waits_for_user(db, request, body, filter.caller)) continue;
      if (visible) keep_visible_part(request, visible);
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
    ChangeRulesCache rules;
    put_review(db, rules, body, request);
    put_events(db, request);
    put_contents(db, with_content, request);  // `rows` is still open, so this reads the same commit
    return request;
  });
}

Result<PossibleApprovers> Queries::possible_approvers(std::uint64_t number, const Visible& visible,
                                                      std::size_t limit) const {
  return query([&](Database& db) -> Result<PossibleApprovers> {
    const auto request = find_change_request_body(db, number);
    if (!request || request->is_closed()) return PossibleApprovers();
    return find_possible_approvers(db, *request, visible, limit);
  });
}

Result<std::vector<RulesOfApplications>> Queries::rules_of_teams(const Visible& visible) const {
  return query([&](Database& db) -> Result<std::vector<RulesOfApplications>> {
    std::map<std::string, std::vector<std::string>> applications;  // by team
    for (Rows rows =
             db.query("SELECT team, name FROM application WHERE team IN (SELECT team FROM team_rule) ORDER BY name");
         rows.next();)
      applications[rows.text(0)].push_back(rows.text(1));
    std::multimap<std::string, std::pair<std::string, std::string>> owned;  // by team: application and config
    for (Rows rows = db.query("SELECT name FROM application WHERE config_teams <> '' ORDER BY name"); rows.next();) {
      const Application shared = find_application(db, rows.text(0)).value_or(Application{});
      for (const auto& [config, owner] : shared.config_teams)
        owned.emplace(owner, std::pair(shared.name, config));
    }
    ChangeRulesCache rules;
    std::vector<RulesOfApplications> all;
    for (Rows rows = db.query("SELECT environment, team FROM team_rule ORDER BY environment, team"); rows.next();) {
      const std::string environment = rows.text(0), team = rows.text(1);
      std::vector<std::string> names = applications[team];
      std::erase_if(names, [&](const std::string& name) { return !visible(ConfigKey{environment, name, {}, {}}); });
      std::vector<std::string> configs;
      for (auto [at, end] = owned.equal_range(team); at != end; ++at) {
        const auto& [shared, config] = at->second;
        if (visible(ConfigKey{environment, shared, {}, {}})) configs.push_back(fmt::format("{}/{}", shared, config));
      }
      if (!names.empty() || !configs.empty())
        all.push_back({rules.of_team(db, environment, team), std::move(names), std::move(configs)});
    }
    return all;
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
