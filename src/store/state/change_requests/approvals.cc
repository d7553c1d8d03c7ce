#include "store/state/change_requests/approvals.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "model/roles.h"
#include "model/team.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/environment_rows.h"
#include "store/state/queries/read_grants.h"
#include "store/state/queries/read_teams.h"
#include "store/state/record_table.h"

namespace cc::state {
namespace {

bool names_user(const auto& names, const std::string& user) {
  return std::find(names.begin(), names.end(), user) != names.end();
}

// Includes all users who may publish a config of the request, and few others.
std::set<std::string> find_likely_publishers(Database& database, const StoredChangeRequest& request) {
  std::set<std::string> applications{""}, owners{""};
  for (const log::ChangeItem& item : request.body.items()) {
    if (!applications.insert(item.key().application()).second) continue;
    const auto application = find_application(database, item.key().application());
    if (!application) continue;
    owners.insert(application->team);
    for (const auto& [config, team] : application->config_teams)
      owners.insert(team);
  }
  const auto may_help = [&](const Grant& grant) {
    const Scope& scope = grant.scope;
    return allows(grant.role, Permission::publish) &&
           (scope.environment.empty() || scope.environment == request.environment) &&
           applications.contains(scope.application) && owners.contains(scope.team);
  };
  std::set<std::string> users;
  for (Rows rows = database.query("SELECT user, role, environment, application, team FROM role_grant"); rows.next();) {
    const Grant grant{.role = parse_role(rows.view(1)).value_or(Role::viewer),
                      .scope = {.environment = rows.text(2), .application = rows.text(3), .team = rows.text(4)}};
    if (may_help(grant)) users.insert(rows.text(0));
  }
  std::vector<Team> teams = all_teams(database);
  std::erase_if(teams, [&](const Team& team) { return std::ranges::none_of(grants_of_member(team, true), may_help); });
  if (teams.empty()) return users;
  const Memberships memberships(teams);
  for (Rows rows = database.query("SELECT name, group_names FROM user"); rows.next();) {
    User user;
    user.name = rows.text(0);
    user.groups = LinesCodec::parse(rows.view(1));
    if (std::ranges::any_of(memberships.effective_grants(user), may_help)) users.insert(user.name);
  }
  return users;
}

}  // namespace

Reviewer find_reviewer(Database& database, const std::string& user, const log::ChangeRequest& request) {
  struct Rights {
    bool publish = false, reveal = false;
  };
  const std::vector<Grant> grants =
      names_user(request.authors(), user) ? std::vector<Grant>() : grants_of(database, user);
  // A role for a team also covers the single shared configs that the team owns.
  const bool names_configs = std::ranges::any_of(grants, [](const Grant& grant) { return !grant.scope.team.empty(); });
  std::map<std::pair<std::string, std::string>, Rights> by_place;  // a change request is for one environment
  Reviewer reviewer;
  for (const log::ChangeItem& item : request.items()) {
    const log::Key& key = item.key();
    const auto [known, is_new] =
        by_place.try_emplace(std::pair(key.application(), names_configs ? key.name() : std::string()));
    if (is_new) {
      const auto may = [&](Permission permission) {
        return is_granted(database, grants, permission, key.environment(), key.application(), key.name());
      };
      known->second = {.publish = may(Permission::publish), .reveal = may(Permission::reveal)};
    }
    const bool sees = !item.hidden() || known->second.reveal;
    reviewer.approves.push_back(known->second.publish && sees);
    if (known->second.publish && !sees && reviewer.hidden.empty()) reviewer.hidden = key_of(key).to_string();
  }
  return reviewer;
}

bool can_approve(Database& database, const std::string& user, const log::ChangeRequest& request) {
  return find_reviewer(database, user, request).approves_any();
}

PossibleApprovers find_possible_approvers(Database& database, const StoredChangeRequest& request,
                                          const Visible& visible, std::size_t limit) {
  struct Part {
    std::size_t item = 0;
    ConfigKey key;
    std::uint32_t wanted = 0;  // further approvers
  };
  ChangeRulesCache rules;
  std::vector<Part> parts;
  for (std::size_t i = 0; const log::ChangeItem& item : request.body.items()) {
    const ConfigKey key = key_of(item.key());
    if (!visible || visible(key)) parts.push_back({i, key, rules.of(database, key).approvals});
    ++i;
  }
  const auto wants_more = [](const Part& part) { return part.wanted != 0; };
  PossibleApprovers found;
  for (const std::string& user : find_likely_publishers(database, request)) {
    if (found.users.size() == limit && std::ranges::none_of(parts, wants_more)) break;
    const Reviewer reviewer = find_reviewer(database, user, request.body);
    bool can = false;
    for (Part& part : parts) {
      if (!reviewer.approves[part.item]) continue;
      can = true;
      if (part.wanted != 0) --part.wanted;
    }
    if (can && found.users.size() < limit) found.users.push_back(user);
  }
  for (const Part& part : parts) {
    if (wants_more(part)) found.too_few_for.insert(part.key);
  }
  return found;
}

bool waits_for_user(Database& database, const ChangeRequest& request, const log::ChangeRequest& body,
                    const std::string& user) {
  if (request.status == "sent_back") return names_user(request.authors, user);
  if (request.is_closed()) return false;
  const Reviewer own = find_reviewer(database, user, body);
  if (!own.approves_any()) return false;
  std::map<std::string, Reviewer> named;
  for (const std::string& each : request.reviewers)
    named.emplace(each, find_reviewer(database, each, body));
  for (std::size_t i = 0; i < request.configs.size(); ++i) {
    const ProposedConfig& config = request.configs[i];
    if (!own.approves[i] || names_user(config.approvals, user)) continue;
    if (named.contains(user)) return true;
    const bool waits_for_named = std::ranges::any_of(
        named, [&](const auto& each) { return each.second.approves[i] && !names_user(config.approvals, each.first); });
    if (!waits_for_named && config.approvals.size() < std::max<std::size_t>(config.approvals_needed, 1)) return true;
  }
  return false;
}

bool add_approval(log::ChangeRequest& request, const std::string& user, const Reviewer& reviewer) {
  const bool is_first = !names_user(request.approvals(), user);
  bool adds = is_first;
  for (std::size_t i = 0; log::ChangeItem & item : *request.mutable_items()) {
    const bool approves = reviewer.approves[i++];
    auto& others = *item.mutable_not_approved_by();
    const auto at = std::find(others.begin(), others.end(), user);
    if (approves && at != others.end()) {
      others.erase(at);
      adds = true;
    } else if (!approves && is_first && at == others.end()) {
      item.add_not_approved_by(user);
    }
  }
  if (is_first) request.add_approvals(user);
  return adds;
}

void remove_approvals(log::ChangeRequest& request) {
  request.clear_approvals();
  for (log::ChangeItem& item : *request.mutable_items())
    item.clear_not_approved_by();
}

std::vector<std::vector<std::string>> given_approvals(const log::ChangeRequest& request) {
  std::vector<std::vector<std::string>> all;
  for (const log::ChangeItem& item : request.items()) {
    std::vector<std::string>& users = all.emplace_back();
    for (const std::string& user : request.approvals()) {
      if (!names_user(item.not_approved_by(), user)) users.push_back(user);
    }
  }
  return all;
}

std::vector<std::vector<std::string>> valid_approvals(Database& database, const log::ChangeRequest& request) {
  std::vector<std::vector<std::string>> all = given_approvals(request);
  for (const std::string& user : request.approvals()) {
    const Reviewer reviewer = find_reviewer(database, user, request);
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (!reviewer.approves[i]) std::erase(all[i], user);
    }
  }
  return all;
}

bool may_compare(const ApplyContext& context, const ConfigKey& key, const std::string& author,
                 const std::string& other_author) {
  if (!author.empty() && author == other_author) return true;
  const auto& opened = context.command.opened();
  return std::binary_search(opened.begin(), opened.end(), key.to_string());
}

std::string author_of_content(const ApplyContext& context, const Release& release) {
  if (!release.draft_author.empty()) return release.draft_author;
  const bool may_be_copy = release.rolled_back_from || context.command.publish_configs().by_other_protocol();
  return may_be_copy && !context.reviewed ? std::string() : context.author();
}

ReviewedChange review_of(ApplyContext& context, const StoredChangeRequest& request) {
  auto approvals = valid_approvals(context.db, request.body);
  ReviewedChange reviewed{.number = request.number, .contents = request.revision, .hidden = false, .authors = {}};
  for (std::size_t i = 0; const log::ChangeItem& item : request.body.items()) {
    reviewed.hidden = reviewed.hidden || item.hidden();
    const std::string key = key_of(item.key()).to_string();
    reviewed.authors.emplace(key, item.author());
    reviewed.sources.emplace(key, item.source());
    reviewed.approvers.emplace(key, std::move(approvals[i++]));
  }
  return reviewed;
}

}  // namespace cc::state
