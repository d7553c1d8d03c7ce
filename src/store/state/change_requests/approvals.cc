#include "store/state/change_requests/approvals.h"

#include <algorithm>
#include <map>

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
  return is_granted(context.db, grants_of(context.db, context.command.actor()), Permission::reveal, key.environment,
                    key.application);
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
