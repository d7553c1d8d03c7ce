#include "server/service/promotion/environment_keys.h"

#include <algorithm>
#include <utility>

#include "documents/keys/key_patterns.h"
#include "server/service/authorization.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "store/proto/command.pb.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

std::vector<std::string> global_key_patterns(const std::vector<EnvironmentSpecificKeyPatterns>& entries) {
  const auto it = std::ranges::find(entries, std::string(), &EnvironmentSpecificKeyPatterns::application);
  return it != entries.end() ? it->patterns : std::vector<std::string>();
}

Task<Result<EnvironmentKeyPatternsResponse>> find_environment_keys(ServiceContext& services,
                                                                   const RequestContext& ctx) {
  CO_TRY(std::vector<EnvironmentSpecificKeyPatterns> entries,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_environment_key_patterns));
  EnvironmentKeyPatternsResponse found{.patterns = global_key_patterns(entries),
                                       .is_default = entries.empty() || !entries.front().application.empty()};
  for (EnvironmentSpecificKeyPatterns& entry : entries) {
    if (entry.application.empty()) continue;
    if (ctx.caller->has_permission_anywhere(Permission::read, "", entry.application) ||
        ctx.caller->has_permission_anywhere(Permission::inspect, "", entry.application))
      found.applications.push_back(std::move(entry));
  }
  co_return found;
}

Result<log::PutEnvironmentKeys> plan_key_patterns(const ServiceContext& services,
                                                  const contract::PutEnvironmentKeyPatternsRequest& request,
                                                  const std::vector<EnvironmentSpecificKeyPatterns>& entries) {
  log::PutEnvironmentKeys command;
  command.set_application(request.application);
  std::vector<std::string> patterns;
  if (request.patterns) {
    patterns = request.patterns->value.value_or(patterns);
  } else {
    const auto stored = std::ranges::find(entries, request.application, &EnvironmentSpecificKeyPatterns::application);
    if (stored != entries.end()) patterns = stored->patterns;
    if (services.command_version >= state::kCommandVersion21)
      command.set_base_revision(stored == entries.end() ? 0 : stored->revision);
  }
  for (const std::string& pattern : request.removed)
    std::erase(patterns, pattern);
  for (const std::string& pattern : request.added) {
    std::erase(patterns, pattern);  // The last matching pattern decides.
    patterns.push_back(pattern);
  }
  TRYV(validate_key_patterns(patterns));
  command.set_reset(patterns.empty() && !(request.patterns && request.patterns->value));
  command.mutable_patterns()->Assign(patterns.begin(), patterns.end());
  return command;
}

}  // namespace

std::vector<std::string> environment_specific_key_patterns(const std::vector<EnvironmentSpecificKeyPatterns>& entries,
                                                           const std::string& application) {
  std::vector<std::string> patterns = global_key_patterns(entries);
  const auto it = std::ranges::find(entries, application, &EnvironmentSpecificKeyPatterns::application);
  if (!application.empty() && it != entries.end())
    patterns.insert(patterns.end(), it->patterns.begin(), it->patterns.end());
  return patterns;
}

Task<Result<EnvironmentKeyPatternsResponse>> read_environment_key_patterns(ServiceContext& services,
                                                                           const RequestContext& ctx) {
  CO_TRYV(authorize_seeing_scope(services, ctx, AuditAction::environment_keys_list));
  co_return co_await find_environment_keys(services, ctx);
}

Task<Result<PutResult<EnvironmentKeyPatternsResponse>>> put_environment_key_patterns(
    ServiceContext& services, const RequestContext& ctx, contract::PutEnvironmentKeyPatternsRequest request) {
  const std::string& application = request.application;
  CO_TRYV(authorize(services, ctx, Permission::manage_applications, AuditAction::environment_keys_update,
                    application.empty() ? "*" : application, "", application));
  if (!application.empty()) CO_TRYV(validate_name(application, "application"));
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    CO_TRY(const std::vector<EnvironmentSpecificKeyPatterns> entries,
           co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_environment_key_patterns));
    log::Command command;
    CO_TRY(*command.mutable_put_environment_keys(), plan_key_patterns(services, request, entries));
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  CO_TRY(EnvironmentKeyPatternsResponse found, co_await find_environment_keys(services, ctx));
  co_return PutResult<EnvironmentKeyPatternsResponse>{.item = std::move(found), .replayed = outcome->is_duplicate()};
}

}  // namespace cc::service
