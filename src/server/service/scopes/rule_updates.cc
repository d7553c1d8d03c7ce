#include "server/service/scopes/rule_updates.h"

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "server/service/access/errors.h"
#include "server/service/changes/guard.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/errors.h"
#include "server/service/propose.h"
#include "store/state/command_version.h"
#include "store/state/commands/environment_change.h"

namespace cc::service {
namespace {

// Also looks up the offsets of its time zone.
Result<> prepare_freeze(ServiceContext& services, FreezeWindow& freeze) {
  const Timestamp now = services.clock.wall_time();
  TRYV(validate_text_field(services.limits, freeze.reason, "reason of a freeze time"));
  TRYV(validate_display_text(freeze.reason, "reason of a freeze time"));
  if (freeze.weekly) {
    TRY(freeze.weekly->zone_transitions, load_time_zone_transitions(freeze.weekly->time_zone, now));
  } else if (freeze.ends_at <= freeze.starts_at) {
    return fail(
        errors::FreezeTimeEmpty{.from = format_timestamp(freeze.starts_at), .until = format_timestamp(freeze.ends_at)});
  } else if (freeze.ends_at <= now) {
    return fail(errors::FreezeTimeInPast{.until = format_timestamp(freeze.ends_at)});
  }
  return {};
}

// Requests do not have the offsets of time zones.
FreezeWindow without_zone_offsets(FreezeWindow freeze) {
  if (freeze.weekly) freeze.weekly->zone_transitions.clear();
  return freeze;
}

// These three set a member of `request.values`. If it is made from the stored one, they put that into `base`.

Result<> plan_freezes(ServiceContext& services, contract::PutEnvironmentRequest& request, const Environment& stored,
                      EnvironmentUpdate& base) {
  std::optional<std::vector<FreezeWindow>>& freezes = request.values.freezes;
  if (freezes) {
    for (FreezeWindow& freeze : *freezes)
      TRYV(prepare_freeze(services, freeze));
  }
  for (FreezeWindow& freeze : request.values.added_freezes)
    TRYV(prepare_freeze(services, freeze));
  if (request.edits.removed_freezes.empty()) return {};
  if (!freezes) freezes = base.freezes = stored.freezes;
  std::erase_if(*freezes, [&](const FreezeWindow& freeze) {
    return std::ranges::count(request.edits.removed_freezes, without_zone_offsets(freeze)) != 0;
  });
  return {};
}

Result<> plan_exemptions(contract::PutEnvironmentRequest& request, const Environment& stored, EnvironmentUpdate& base) {
  std::optional<std::vector<std::string>>& exempt = request.values.exempt_applications;
  if (!exempt && request.added_exemptions.empty() && request.removed_exemptions.empty()) return {};
  if (!exempt) exempt = base.exempt_applications = stored.exempt_applications;
  for (const std::string& application : request.removed_exemptions)
    std::erase(*exempt, application);
  for (const std::string& application : request.added_exemptions) {
    if (std::ranges::count(*exempt, application) == 0) exempt->push_back(application);
  }
  for (const std::string& application : *exempt)
    TRYV(validate_name(application, "application"));
  return {};
}

Result<> plan_required_steps(const ServiceContext& services, contract::PutEnvironmentRequest& request,
                             const Environment& stored, EnvironmentUpdate& base) {
  if (!request.edits.steps) return {};
  request.values.steps.emplace();
  const std::optional<contract::StepsRequest>& requested = request.edits.steps->value;
  if (!requested) return {};
  TRY(Steps steps, contract::merge_policy_steps(*requested, stored.steps));
  TRYV(prepare_steps(services, *requested, steps));
  request.values.steps->value = std::move(steps);
  base.steps = StepsUpdate{stored.steps};
  return {};
}

}  // namespace

Result<log::PutEnvironment> plan_rule_update(ServiceContext& services, contract::PutEnvironmentRequest request,
                                             const Environment& stored) {
  constexpr std::uint64_t kMaxApprovals = 10;
  if (const std::uint64_t approvals = request.values.approvals.value_or(0); approvals > kMaxApprovals)
    return fail(errors::InvalidApprovalCount{.approvals = approvals, .limit = kMaxApprovals});
  if (request.values.declared_applications_only == true)
    TRYV(require_command_version(services, state::kCommandVersion21, "declared_applications_only"));
  if (request.values.allow_quick_rollback == true)
    TRYV(require_command_version(services, state::kCommandVersion21, "quick_rollback"));
  EnvironmentUpdate base;
  TRYV(plan_freezes(services, request, stored, base));
  TRYV(plan_exemptions(request, stored, base));
  TRYV(plan_required_steps(services, request, stored, base));
  log::PutEnvironment command;
  state::to_proto(request.values, command);
  if (services.command_version >= state::kCommandVersion21) state::to_proto(base, *command.mutable_base());
  return command;
}

bool needs_stored_rules(const contract::PutEnvironmentRequest& request) {
  return request.edits.steps || !request.edits.removed_freezes.empty() || !request.added_exemptions.empty() ||
         !request.removed_exemptions.empty();
}

}  // namespace cc::service
