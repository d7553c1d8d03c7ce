#include "store/state/changes/redirection.h"

#include "model/changes/change.h"
#include "model/changes/policy.h"
#include "store/state/apply/apply_context.h"
#include "store/state/changes/errors.h"
#include "store/state/changes/policy_cache.h"

namespace cc::state {
namespace {

constexpr const char* kRedirectionDetails = R"({"rule":"steps"})";

// Approvals and freeze times have checks of their own, which do not depend on instances.
bool would_take_steps(const ApplyContext& context, const Policy& policy) {
  const ChangeFacts facts{.now = context.now(), .is_emergency = !context.command.emergency_reason().empty()};
  Policy only_steps;
  only_steps.steps = policy.steps;
  const Result<Route> route = evaluate_policy(only_steps, Change(), ChangeAction::publish, facts);
  return !route || *route != Route::now;
}

}  // namespace

Result<> check_known_redirection(const ApplyContext& context, const log::Redirection& redirection) {
  for (const log::ConfigAddress& config : redirection.configs()) {
    const ConfigAddress address = to_config_address(config);
    const Policy& policy = get_policy(context, address);
    if (!would_take_steps(context, policy)) continue;
    return fail(errors::RedirectionSkipsSteps{.environment = describe_policy_scope(policy),
                                              .scope = address.environment + "/" + address.application},
                kRedirectionDetails);
  }
  return {};
}

Result<> check_unknown_redirection(const ApplyContext& context, const log::Redirection& redirection,
                                   const ConfigAddress& application) {
  if (!redirection.is_incomplete()) return {};
  const Policy& policy = get_policy(context, application);
  if (!would_take_steps(context, policy)) return {};
  return fail(errors::RedirectionUnknown{.environment = describe_policy_scope(policy)}, kRedirectionDetails);
}

}  // namespace cc::state
