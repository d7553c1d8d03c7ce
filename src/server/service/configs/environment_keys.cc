#include "server/service/configs/environment_keys.h"

#include <algorithm>
#include <utility>

#include "documents/keys/property_pattern.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

std::vector<std::string> patterns_of_all(const std::vector<EnvironmentKeys>& all) {
  const auto own = std::ranges::find(all, std::string(), &EnvironmentKeys::application);
  return own != all.end() ? own->patterns : std::vector<std::string>();
}

Task<Result<AllEnvironmentKeys>> find_environment_keys(Context& context, const Call& call) {
  CO_TRY(std::vector<EnvironmentKeys> all,
         co_await query_state(context, call, Work::query,
                              [](const state::Queries& queries) { return queries.environment_keys(); }));
  AllEnvironmentKeys found{.patterns = patterns_of_all(all),
                           .are_usual = all.empty() || !all.front().application.empty()};
  for (EnvironmentKeys& each : all) {
    if (!each.application.empty() && call.caller->may_somewhere(Permission::read, "", each.application))
      found.applications.push_back(std::move(each));
  }
  co_return found;
}

}  // namespace

std::vector<std::string> patterns_for(const std::vector<EnvironmentKeys>& all, const std::string& application) {
  std::vector<std::string> patterns = patterns_of_all(all);
  const auto own = std::ranges::find(all, application, &EnvironmentKeys::application);
  if (!application.empty() && own != all.end())
    patterns.insert(patterns.end(), own->patterns.begin(), own->patterns.end());
  return patterns;
}

Task<Result<AllEnvironmentKeys>> read_environment_keys(Context& context, const Call& call) {
  CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::environment_keys_list));
  co_return co_await find_environment_keys(context, call);
}

Task<Result<PutResult<AllEnvironmentKeys>>> put_environment_keys(Context& context, const Call& call,
                                                                 contract::EnvironmentKeysChange change) {
  auto& [application, patterns] = change;
  CO_TRYV(authorize(context, call, Permission::manage_applications, AuditAction::environment_keys_update,
                    application.empty() ? "*" : application, "", application));
  if (patterns) CO_TRYV(check_key_patterns(*patterns));
  if (!application.empty()) CO_TRYV(check_name(application, "application", context.limits.name));
  log::Command command;
  auto& what = *command.mutable_put_environment_keys();
  what.set_application(std::move(application));
  what.set_reset(!patterns.has_value());
  for (std::string& each : patterns.value_or(std::vector<std::string>()))
    what.add_patterns(std::move(each));
  CO_TRY(const CommitResult done, co_await propose_done(context, call, std::move(command)));
  CO_TRY(AllEnvironmentKeys found, co_await find_environment_keys(context, call));
  co_return PutResult<AllEnvironmentKeys>{.item = std::move(found), .repeated = done.repeated};
}

}  // namespace cc::service
