#include "store/state/change_requests/approvals.h"

#include <algorithm>
#include <map>
#include <set>

#include "model/roles.h"
#include "store/state/queries/read_grants.h"

namespace cc::state {

Reviewer find_reviewer(Database& database, const std::string& user, const log::ChangeRequest& request) {
  struct Rights {
    bool publish = false, reveal = false;
  };
  const std::vector<Grant> grants = grants_of(database, user);
  std::map<std::string, Rights> by_application;  // a change request is for one environment
  Reviewer reviewer{.may_publish = true};
  for (const log::ChangeItem& item : request.items()) {
    const log::Key& key = item.key();
    auto known = by_application.find(key.application());
    if (known == by_application.end()) {
      const auto may = [&](Permission permission) {
        return is_granted(database, grants, permission, key.environment(), key.application());
      };
      const Rights rights{.publish = may(Permission::publish), .reveal = may(Permission::reveal)};
      known = by_application.emplace(key.application(), rights).first;
    }
    if (!known->second.publish) reviewer.may_publish = false;
    if (item.hidden() && !known->second.reveal && reviewer.hidden.empty()) reviewer.hidden = key_of(key).to_string();
  }
  return reviewer;
}

bool can_approve(Database& database, const std::string& user, const log::ChangeRequest& request) {
  if (std::ranges::find(request.authors(), user) != request.authors().end()) return false;
  const Reviewer reviewer = find_reviewer(database, user, request);
  return reviewer.may_publish && reviewer.hidden.empty();
}

std::vector<std::string> find_possible_approvers(Database& database, const log::ChangeRequest& request,
                                                 std::size_t limit) {
  // Most users are ruled out by the first config.
  const log::Key& first = request.items(0).key();
  std::set<std::string> publishers;
  for (Rows rows =
           database.query("SELECT user, role FROM role_grant WHERE environment IN ('', ?) AND application IN ('', ?)",
                          first.environment(), first.application());
       rows.next();) {
    if (const auto role = parse_role(rows.view(1)); role && allows(*role, Permission::publish))
      publishers.insert(rows.text(0));
  }
  std::vector<std::string> users;
  for (const std::string& user : publishers) {
    if (users.size() == limit) break;
    if (can_approve(database, user, request)) users.push_back(user);
  }
  return users;
}

bool waits_for_user(Database& database, const ChangeRequest& request, const log::ChangeRequest& body,
                    const std::string& user) {
  if (request.status == "sent_back") return std::ranges::count(request.authors, user) != 0;
  const auto has_approved = [&](const std::string& each) { return std::ranges::count(request.approvals, each) != 0; };
  if (request.is_closed() || has_approved(user)) return false;
  if (!std::ranges::all_of(request.reviewers, has_approved)) return std::ranges::count(request.reviewers, user) != 0;
  Rows wanted = database.query("SELECT max(approvals, 1) FROM environment WHERE name = ?", request.environment);
  return wanted.next() && request.approvals.size() < wanted.number(0) && can_approve(database, user, body);
}

std::vector<std::string> valid_approvals(Database& database, const log::ChangeRequest& request) {
  std::vector<std::string> valid;
  for (const std::string& user : request.approvals()) {
    if (can_approve(database, user, request)) valid.push_back(user);
  }
  return valid;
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
  const auto approvals = valid_approvals(context.db, request.body);
  ReviewedChange reviewed{.number = request.number,
                          .contents = request.revision,
                          .approvals = static_cast<std::uint32_t>(approvals.size()),
                          .hidden = false,
                          .authors = {}};
  for (const log::ChangeItem& item : request.body.items()) {
    reviewed.hidden = reviewed.hidden || item.hidden();
    const std::string key = key_of(item.key()).to_string();
    reviewed.authors.emplace(key, item.author());
    reviewed.sources.emplace(key, item.source());
  }
  return reviewed;
}

}  // namespace cc::state
