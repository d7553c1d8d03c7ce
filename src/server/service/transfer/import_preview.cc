#include "server/service/transfer/import_preview.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/service/run_on_worker.h"

namespace cc::service {

identity::CallerPtr assume_publisher_role(const identity::Caller& caller, Permission permission) {
  auto publisher = std::make_shared<identity::Caller>(caller);
  for (const Grant& grant : caller.grants) {
    if (role_allows(grant.role, permission))
      publisher->grants.push_back({.role = Role::publisher, .scope = grant.scope});
  }
  return publisher;
}

void hide_open_changes(const ImportPlan& plan, ImportResult& result) {
  std::set<ChangeNumber> visible;
  for (const Change& change : plan.active)
    visible.insert(change.number);
  const auto is_hidden = [&](ChangeNumber number) { return !visible.contains(number); };
  std::erase_if(result.superseded, is_hidden);
  for (contract::ChangeStatus& change : result.changes) {
    if (is_hidden(change.number)) change.number = 0;
  }
  for (PublishedConfig& config : result.published) {
    if (is_hidden(config.change)) config.change = 0;
  }
}

Task<Result<>> add_import_rules(ServiceContext& services, const RequestContext& ctx, const ImportPlan& plan,
                                ImportResult& result) {
  std::map<std::string, std::vector<Edit>> edits;
  for (const ImportFile& file : plan.files) {
    if (!leaves_unchanged(*ctx.caller, file))
      edits[file.edit.address.application].push_back({.address = file.edit.address});
  }
  std::vector<Change> changes;
  changes.reserve(edits.size());
  for (auto& [application, list] : edits) {
    std::string environment = list.front().address.environment;
    changes.push_back({.environment = std::move(environment), .application = application, .edits = std::move(list)});
  }
  CO_TRY(const std::vector<Policy> policies,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_change_policies, changes));
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const Policy& policy = policies[i];
    if (policy.approvals == 0 && !policy.steps) continue;
    result.rules.push_back({.application = changes[i].application, .approvals = policy.approvals});
    if (!policy.steps) continue;
    // Previews are posted where the addresses of guards do not belong.
    result.rules.back().steps.emplace(contract::to_steps_response(*policy.steps)).guards.clear();
  }
  co_return Result<>{};
}

}  // namespace cc::service
