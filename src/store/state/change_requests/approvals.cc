#include "store/state/change_requests/approvals.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "model/roles.h"
#include "model/team.h"
#include "store/state/apply/change_rules.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/grant_rows.h"
#include "store/state/tables/record_table.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {
namespace {

bool contains_user(const auto& names, const std::string& user) {
  return std::find(names.begin(), names.end(), user) != names.end();
}

// Includes all users who may publish a config of the request, and few others.
std::set<std::string> find_likely_publishers(Database& database, const StoredChangeRequest& request) {
  std::set<std::string> applications{""}, owners{""};
  for (const log::ChangeItem& item : request.body.items()) {
    if (!applications.insert(item.address().application()).second) continue;
    const auto application = find_application(database, item.address().application());
    if (!application) continue;
    owners.insert(application->team);
    for (const auto& [config, team] : application->config_teams)
      owners.insert(team);
  }
  const auto can_help = [&](const Grant& grant) {
    const AccessScope& scope = grant.scope;
    return role_allows(grant.role, Permission::publish) &&
           (scope.environment.empty() || scope.environment == request.environment) &&
           applications.contains(scope.application) && owners.contains(scope.team);
  };
  std::set<std::string> users;
  for (RowCursor rows = database.query("SELECT user, role, environment, application, team FROM role_grant");
       rows.next();) {
    const Grant grant{
        .role = parse_role(rows.get_string_view(1)).value_or(Role::viewer),
        .scope = {.environment = rows.get_string(2), .application = rows.get_string(3), .team = rows.get_string(4)}};
    if (can_help(grant)) users.insert(rows.get_string(0));
  }
  std::vector<Team> teams = load_teams(database);
  std::erase_if(teams,
                [&](const Team& team) { return std::ranges::none_of(team_member_grants(team, true), can_help); });
  if (teams.empty()) return users;
  const TeamMembershipIndex memberships(teams);
  for (RowCursor rows = database.query("SELECT name, group_names FROM user"); rows.next();) {
    User user;
    user.name = rows.get_string(0);
    user.groups = LineListCodec::parse(rows.get_string_view(1));
    if (std::ranges::any_of(memberships.effective_grants(user), can_help)) users.insert(user.name);
  }
  return users;
}

}  // namespace

ReviewerPermissions get_reviewer_permissions(Database& database, const std::string& user,
                                             const log::ChangeRequest& request) {
  struct Rights {
    bool publish = false, reveal = false;
  };
  const std::vector<Grant> grants =
      contains_user(request.authors(), user) ? std::vector<Grant>() : load_effective_grants(database, user);
  // A role for a team also covers the single shared configs that the team owns.
  const bool names_configs = std::ranges::any_of(grants, [](const Grant& grant) { return !grant.scope.team.empty(); });
  std::map<std::pair<std::string, std::string>, Rights> by_scope;  // a change request is for one environment
  ReviewerPermissions reviewer;
  for (const log::ChangeItem& item : request.items()) {
    const log::ConfigAddress& address = item.address();
    const auto [known, is_new] =
        by_scope.try_emplace(std::pair(address.application(), names_configs ? address.name() : std::string()));
    if (is_new) {
      const auto may = [&](Permission permission) {
        return is_granted(database, grants, permission, address.environment(), address.application(), address.name());
      };
      known->second = {.publish = may(Permission::publish), .reveal = may(Permission::reveal)};
    }
    const bool sees = !item.hidden() || known->second.reveal;
    reviewer.can_approve_item.push_back(known->second.publish && sees);
    if (known->second.publish && !sees && reviewer.hidden_address.empty())
      reviewer.hidden_address = to_config_address(address).to_string();
  }
  return reviewer;
}

bool can_approve(Database& database, const std::string& user, const log::ChangeRequest& request) {
  return get_reviewer_permissions(database, user, request).can_approve_any();
}

EligibleApprovers collect_eligible_approvers(Database& database, const StoredChangeRequest& request,
                                             const VisibilityFilter& visibility_filter, std::size_t limit) {
  struct Part {
    std::size_t item = 0;
    ConfigAddress address;
    std::uint32_t missing = 0;  // further approvers
  };
  ChangeRulesCache rules;
  std::vector<Part> parts;
  for (std::size_t i = 0; const log::ChangeItem& item : request.body.items()) {
    const ConfigAddress address = to_config_address(item.address());
    if (!visibility_filter || visibility_filter(address))
      parts.push_back({i, address, rules.get_for_config(database, address).approvals});
    ++i;
  }
  const auto wants_more = [](const Part& part) { return part.missing != 0; };
  EligibleApprovers found;
  for (const std::string& user : find_likely_publishers(database, request)) {
    if (found.users.size() == limit && std::ranges::none_of(parts, wants_more)) break;
    const ReviewerPermissions reviewer = get_reviewer_permissions(database, user, request.body);
    bool can = false;
    for (Part& part : parts) {
      if (!reviewer.can_approve_item[part.item]) continue;
      can = true;
      if (part.missing != 0) --part.missing;
    }
    if (can && found.users.size() < limit) found.users.push_back(user);
  }
  for (const Part& part : parts) {
    if (wants_more(part)) found.unapprovable_configs.insert(part.address);
  }
  return found;
}

bool is_waiting_for_user(Database& database, const ChangeRequest& request, const log::ChangeRequest& body,
                         const std::string& user) {
  if (request.status == "sent_back") return contains_user(request.authors, user);
  if (request.is_closed()) return false;
  const ReviewerPermissions permissions = get_reviewer_permissions(database, user, body);
  if (!permissions.can_approve_any()) return false;
  std::map<std::string, ReviewerPermissions> named;
  for (const std::string& entry : request.reviewers)
    named.emplace(entry, get_reviewer_permissions(database, entry, body));
  for (std::size_t i = 0; i < request.configs.size(); ++i) {
    const ProposedConfig& config = request.configs[i];
    if (!permissions.can_approve_item[i] || contains_user(config.approvals, user)) continue;
    if (named.contains(user)) return true;
    const bool waits_for_named = std::ranges::any_of(named, [&](const auto& entry) {
      return entry.second.can_approve_item[i] && !contains_user(config.approvals, entry.first);
    });
    if (!waits_for_named && config.approvals.size() < std::max<std::size_t>(config.approvals_needed, 1)) return true;
  }
  return false;
}

bool add_approval(log::ChangeRequest& request, const std::string& user, const ReviewerPermissions& reviewer) {
  const bool is_first = !contains_user(request.approvals(), user);
  bool adds = is_first;
  for (std::size_t i = 0; log::ChangeItem & item : *request.mutable_items()) {
    const bool can_approve_item = reviewer.can_approve_item[i++];
    auto& others = *item.mutable_not_approved_by();
    const auto at = std::find(others.begin(), others.end(), user);
    if (can_approve_item && at != others.end()) {
      others.erase(at);
      adds = true;
    } else if (!can_approve_item && is_first && at == others.end()) {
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

std::vector<std::vector<std::string>> recorded_approvals(const log::ChangeRequest& request) {
  std::vector<std::vector<std::string>> approvals;
  for (const log::ChangeItem& item : request.items()) {
    std::vector<std::string>& users = approvals.emplace_back();
    for (const std::string& user : request.approvals()) {
      if (!contains_user(item.not_approved_by(), user)) users.push_back(user);
    }
  }
  return approvals;
}

std::vector<std::vector<std::string>> valid_approvals(Database& database, const log::ChangeRequest& request) {
  std::vector<std::vector<std::string>> approvals = recorded_approvals(request);
  for (const std::string& user : request.approvals()) {
    const ReviewerPermissions reviewer = get_reviewer_permissions(database, user, request);
    for (std::size_t i = 0; i < approvals.size(); ++i) {
      if (!reviewer.can_approve_item[i]) std::erase(approvals[i], user);
    }
  }
  return approvals;
}

bool can_compare_secrets(const ApplyContext& context, const ConfigAddress& address, const std::string& author,
                         const std::string& other_author) {
  if (!author.empty() && author == other_author) return true;
  const auto& revealed = context.command.revealed_configs();
  return std::binary_search(revealed.begin(), revealed.end(), address.to_string());
}

std::string content_author(const ApplyContext& context, const Release& release) {
  if (!release.draft_author.empty()) return release.draft_author;
  const bool can_be_copy = release.rolled_back_from || context.command.publish_configs().from_compat_protocol();
  return can_be_copy && !context.review ? std::string() : context.author();
}

ChangeRequestReview build_review(ApplyContext& context, const StoredChangeRequest& request) {
  auto approvals = valid_approvals(context.db, request.body);
  ChangeRequestReview reviewed{.change_request_number = request.number,
                               .content_revision = request.revision,
                               .has_hidden_content = false,
                               .author_by_address = {}};
  for (std::size_t i = 0; const log::ChangeItem& item : request.body.items()) {
    reviewed.has_hidden_content = reviewed.has_hidden_content || item.hidden();
    const std::string address = to_config_address(item.address()).to_string();
    reviewed.author_by_address.emplace(address, item.author());
    reviewed.provenance_by_address.emplace(address, item.source());
    reviewed.approvers_by_address.emplace(address, std::move(approvals[i++]));
  }
  return reviewed;
}

}  // namespace cc::state
