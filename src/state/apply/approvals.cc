#include "state/apply/approvals.h"

#include <algorithm>
#include <map>

#include "model/roles.h"

namespace cc::state {
namespace {

// The grants of an enabled user.
std::vector<Grant> grants_of(Database& database, const std::string& user) {
  std::vector<Grant> grants;
  Rows rows = database.query(
      "SELECT g.role, g.environment, g.application, g.department FROM role_grant g JOIN user u ON u.name = g.user "
      "WHERE g.user = ? AND u.disabled = 0",
      user);
  while (rows.next()) {
    if (const auto role = parse_role(rows.view(0))) {
      grants.push_back(
          {.role = *role,
           .scope = {.environment = rows.text(1), .application = rows.text(2), .department = rows.text(3)}});
    }
  }
  return grants;
}

std::string department_of(Database& database, const std::string& application) {
  Rows rows = database.query("SELECT department FROM application WHERE name = ?", application);
  return rows.next() ? rows.text(0) : "";
}

struct Place {
  std::string environment, application, department;
};

bool is_granted(const std::vector<Grant>& grants, Permission permission, const Place& place) {
  const auto covers = [](const std::string& scope, const std::string& name) { return scope.empty() || scope == name; };
  return std::ranges::any_of(grants, [&](const Grant& grant) {
    return allows(grant.role, permission) && covers(grant.scope.environment, place.environment) &&
           covers(grant.scope.application, place.application) && covers(grant.scope.department, place.department);
  });
}

}  // namespace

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
      const Place place{.environment = key.environment(),
                        .application = key.application(),
                        .department = department_of(database, key.application())};
      const Rights rights{.publish = is_granted(grants, Permission::publish, place),
                          .reveal = is_granted(grants, Permission::reveal, place)};
      known = by_application.emplace(key.application(), rights).first;
    }
    if (!known->second.publish) reviewer.may_publish = false;
    if (item.hidden() && !known->second.reveal && reviewer.hidden.empty()) reviewer.hidden = key_of(key).to_string();
  }
  return reviewer;
}

std::vector<std::string> valid_approvals(Database& database, const log::ChangeRequest& request) {
  std::vector<std::string> valid;
  const auto& authors = request.authors();
  for (const std::string& user : request.approvals()) {
    if (std::ranges::find(authors, user) != authors.end()) continue;
    const Reviewer reviewer = find_reviewer(database, user, request);
    if (reviewer.may_publish && reviewer.hidden.empty()) valid.push_back(user);
  }
  return valid;
}

bool may_compare(const ApplyContext& context, const ConfigKey& key, const std::string& author,
                 const std::string& other_author) {
  if (author == other_author) return true;
  return is_granted(grants_of(context.db, context.command.actor()), Permission::reveal,
                    {.environment = key.environment,
                     .application = key.application,
                     .department = department_of(context.db, key.application)});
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
    reviewed.authors.emplace(key_of(item.key()).to_string(), item.author());
  }
  return reviewed;
}

}  // namespace cc::state
