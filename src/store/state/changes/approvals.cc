#include "store/state/changes/approvals.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "model/roles.h"
#include "model/team.h"
#include "store/state/changes/errors.h"
#include "store/state/changes/policy_cache.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/grant_rows.h"
#include "store/state/tables/record_table.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {
namespace {

bool contains_user(const auto& names, const std::string& user) {
  return std::find(names.begin(), names.end(), user) != names.end();
}

// Includes all users who may publish a config of the change, and few others.
std::set<std::string> find_likely_publishers(Database& db, const Change& change) {
  const std::set<std::string> applications{"", change.application};
  std::set<std::string> owners{""};
  if (const auto application = find_application(db, change.application)) {
    owners.insert(application->team);
    for (const auto& [config, team] : application->config_teams)
      owners.insert(team);
  }
  const auto can_help = [&](const Grant& grant) {
    const AccessScope& scope = grant.scope;
    return role_allows(grant.role, Permission::publish) &&
           (scope.environment.empty() || scope.environment == change.environment) &&
           applications.contains(scope.application) && owners.contains(scope.team);
  };
  std::set<std::string> users;
  for (RowCursor rows = db.query("SELECT user, role, environment, application, team FROM role_grant"); rows.next();) {
    const Grant grant{
        .role = parse_role(rows.get_string_view(1)).value_or(Role::viewer),
        .scope = {.environment = rows.get_string(2), .application = rows.get_string(3), .team = rows.get_string(4)}};
    if (can_help(grant)) users.insert(rows.get_string(0));
  }
  std::vector<Team> teams = load_teams(db);
  std::erase_if(teams,
                [&](const Team& team) { return std::ranges::none_of(team_member_grants(team, true), can_help); });
  if (teams.empty()) return users;
  const TeamMembershipIndex memberships(teams);
  for (RowCursor rows = db.query("SELECT name, group_names FROM user"); rows.next();) {
    User user;
    user.name = rows.get_string(0);
    user.groups = LineListCodec::parse(rows.get_string_view(1));
    if (std::ranges::any_of(memberships.effective_grants(user), can_help)) users.insert(user.name);
  }
  return users;
}

}  // namespace

ReviewerPermissions get_reviewer_permissions(Database& db, const std::string& user, const Change& change) {
  struct Rights {
    bool publish = false, reveal = false;
  };
  const std::vector<Grant> grants =
      contains_user(change.authors, user) ? std::vector<Grant>() : load_effective_grants(db, user);
  // A role for a team also covers the single shared configs that the team owns.
  const bool names_configs = std::ranges::any_of(grants, [](const Grant& grant) { return !grant.scope.team.empty(); });
  std::map<std::string, Rights> by_name;
  ReviewerPermissions reviewer;
  for (const Edit& edit : change.edits) {
    const auto [known, is_new] = by_name.try_emplace(names_configs ? edit.address.name : std::string());
    if (is_new) {
      const auto may = [&](Permission permission) {
        return is_granted(db, grants, permission, change.environment, change.application, edit.address.name);
      };
      known->second = {.publish = may(Permission::publish), .reveal = may(Permission::reveal)};
    }
    const bool sees = !edit.masked || known->second.reveal;
    reviewer.can_approve_edit.push_back(known->second.publish && sees);
    if (known->second.publish && !sees && reviewer.hidden_address.empty())
      reviewer.hidden_address = edit.address.to_string();
  }
  return reviewer;
}

Result<ReviewerPermissions> check_approver(Database& db, const std::string& actor, const Change& change) {
  if (!db.has_row("SELECT 1 FROM user WHERE name = ?", actor)) return fail(errors::AccessKeyCannotApprove{});
  if (contains_user(change.authors, actor))
    return fail(errors::AuthorCannotApprove{.user = actor, .number = change.number});
  ReviewerPermissions reviewer = get_reviewer_permissions(db, actor, change);
  if (reviewer.can_approve_any()) return reviewer;
  if (reviewer.hidden_address.empty())
    return fail(errors::ApproverCannotPublish{.user = actor, .number = change.number});
  return fail(errors::ApproverCannotReveal{.user = actor, .key = reviewer.hidden_address, .number = change.number});
}

EligibleApprovers collect_eligible_approvers(Database& db, const Change& change,
                                             const VisibilityFilter& visibility_filter, std::size_t limit) {
  PolicyCache policies;
  std::map<std::size_t, std::uint32_t> missing;  // For each visible edit, how many more approvers it needs.
  for (std::size_t i = 0; i < change.edits.size(); ++i) {
    const ConfigAddress& address = change.edits[i].address;
    if (!visibility_filter || visibility_filter(address)) missing[i] = policies.get_for_config(db, address).approvals;
  }
  const auto wants_more = [](const auto& entry) { return entry.second != 0; };
  EligibleApprovers found;
  for (const std::string& user : find_likely_publishers(db, change)) {
    if (found.users.size() == limit && std::ranges::none_of(missing, wants_more)) break;
    const ReviewerPermissions reviewer = get_reviewer_permissions(db, user, change);
    bool can_approve = false;
    for (auto& [edit, count] : missing) {
      if (!reviewer.can_approve_edit[edit]) continue;
      can_approve = true;
      if (count != 0) --count;
    }
    if (can_approve && found.users.size() < limit) found.users.push_back(user);
  }
  for (const auto& [edit, count] : missing) {
    if (count != 0) found.unapprovable_configs.insert(change.edits[edit].address);
  }
  return found;
}

bool is_waiting_for_user(Database& db, const Change& change, const std::string& user) {
  if (change.state != ChangeState::open) return false;
  if (change.sent_back) return contains_user(change.authors, user);
  const ReviewerPermissions permissions = get_reviewer_permissions(db, user, change);
  if (!permissions.can_approve_any()) return false;
  std::map<std::string, ReviewerPermissions> named;
  for (const std::string& reviewer : change.reviewers)
    named.emplace(reviewer, get_reviewer_permissions(db, reviewer, change));
  for (std::size_t i = 0; i < change.edits.size(); ++i) {
    const Edit& edit = change.edits[i];
    if (!permissions.can_approve_edit[i] || contains_user(edit.approvals, user)) continue;
    if (change.is_pending() && edit.approvals.size() >= edit.approvals_needed) continue;
    if (named.contains(user)) return true;
    const bool waits_for_named = std::ranges::any_of(named, [&](const auto& entry) {
      return entry.second.can_approve_edit[i] && !contains_user(edit.approvals, entry.first);
    });
    if (!waits_for_named && edit.approvals.size() < std::max(edit.approvals_needed, 1U)) return true;
  }
  return false;
}

bool is_same_edit(const ApplyContext& context, const Edit& a, const Edit& b) {
  // An edit gets its SHA-256 only when someone asks to publish it.
  if (a.address != b.address || a.remove != b.remove || a.format != b.format || a.secret != b.secret ||
      a.md5 != b.md5 || (!a.sha256.empty() && !b.sha256.empty() && a.sha256 != b.sha256))
    return false;
  if (!(a.masked || b.masked) || (!a.author.empty() && a.author == b.author)) return true;
  const auto& revealed = context.command.revealed_configs();
  return std::binary_search(revealed.begin(), revealed.end(), a.address.to_string());
}

}  // namespace cc::state
