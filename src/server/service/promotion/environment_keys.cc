#include "server/service/promotion/environment_keys.h"

#include <algorithm>
#include <utility>

#include "documents/keys/key_patterns.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/run_on_worker.h"
#include "store/proto/command.pb.h"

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
    if (!entry.application.empty() && ctx.caller->has_permission_anywhere(Permission::read, "", entry.application))
      found.applications.push_back(std::move(entry));
  }
  co_return found;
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
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::environment_keys_list));
  co_return co_await find_environment_keys(services, ctx);
}

Task<Result<PutResult<EnvironmentKeyPatternsResponse>>> put_environment_key_patterns(
    ServiceContext& services, const RequestContext& ctx, contract::PutEnvironmentKeyPatternsRequest request) {
  auto& [application, patterns] = request;
  CO_TRYV(authorize(services, ctx, Permission::manage_applications, AuditAction::environment_keys_update,
                    application.empty() ? "*" : application, "", application));
  if (patterns) CO_TRYV(validate_key_patterns(*patterns));
  if (!application.empty()) CO_TRYV(validate_name(application, "application"));
  log::Command command;
  auto& payload = *command.mutable_put_environment_keys();
  payload.set_application(std::move(application));
  payload.set_reset(!patterns.has_value());
  for (std::string& pattern : patterns.value_or(std::vector<std::string>()))
    payload.add_patterns(std::move(pattern));
  CO_TRY(const CommitResult result, co_await commit_command(services, ctx, std::move(command)));
  CO_TRY(EnvironmentKeyPatternsResponse found, co_await find_environment_keys(services, ctx));
  co_return PutResult<EnvironmentKeyPatternsResponse>{.item = std::move(found), .replayed = result.replayed};
}

}  // namespace cc::service
