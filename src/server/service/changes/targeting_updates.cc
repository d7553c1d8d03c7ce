#include "server/service/changes/targeting_updates.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "contract/changes/errors.h"
#include "server/service/changes/errors.h"
#include "server/service/changes/guard.h"
#include "server/service/run_on_worker.h"
#include "store/state/changes/errors.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

Result<log::Targeting::Selector> merge_selector(const Change& change, const contract::Targeting& targeting) {
  const Audience& before = change.audience;
  // The leader has chosen those of a first step, and chooses again among the instances that are selected now.
  const bool has_chosen_members = change.steps && change.steps->instance_count != 0;
  TRY(const Audience audience,
      normalize_audience(
          {.labels = targeting.labels.value_or(before.labels),
           .ip_ranges = targeting.ip_ranges.value_or(before.ip_ranges),
           .members = targeting.members.value_or(has_chosen_members ? std::vector<std::string>() : before.members)}));
  log::Targeting::Selector selector;
  selector.mutable_labels()->Assign(audience.labels.begin(), audience.labels.end());
  selector.mutable_ip_ranges()->Assign(audience.ip_ranges.begin(), audience.ip_ranges.end());
  selector.mutable_members()->Assign(audience.members.begin(), audience.members.end());
  return selector;
}

// Removes the guards that an environment or a team requires from `steps`, and returns them. The state adds them again.
Task<Result<std::vector<Guard>>> take_policy_guards(ServiceContext& services, const RequestContext& ctx,
                                                    const std::string& environment, Steps& steps) {
  std::vector<Guard> taken;
  if (steps.guards.empty()) co_return taken;
  const auto take = [&](const std::optional<Steps>& required) {
    if (!required) return;
    for (const Guard& guard : required->guards) {
      if (std::erase(steps.guards, guard) != 0) taken.push_back(guard);
    }
  };
  CO_TRY(const std::vector<Environment> environments,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_environments));
  if (const auto found = std::ranges::find(environments, environment, &Environment::name); found != environments.end())
    take(found->steps);
  for (const Team& team : services.user_directory->teams()) {
    for (const TeamRules& rules : team.rules) {
      if (rules.environment == environment) take(rules.steps);
    }
  }
  co_return taken;
}

// A percentage or members take the place of the first steps that the change has.
std::optional<Steps> drop_replaced_steps(std::optional<Steps> steps, const contract::Targeting& targeting) {
  if (!steps) return steps;
  if (targeting.percent || (targeting.members && !targeting.members->empty())) steps->instance_count = 0;
  if (targeting.percent)
    std::erase_if(steps->shares, [&](std::uint32_t share) { return share <= targeting.percent->share; });
  return steps;
}

}  // namespace

Task<Result<log::Targeting>> merge_targeting(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                             const contract::Targeting& targeting) {
  log::Targeting out;
  if (!targeting.name.empty()) CO_TRYV(validate_change_name(targeting.name));
  out.set_name(targeting.name);
  if (targeting.percent) out.set_share(targeting.percent->share);
  if (targeting.labels || targeting.ip_ranges || targeting.members) {
    CO_TRY(*out.mutable_selector(), merge_selector(change, targeting));
  }
  if (targeting.steps) out.set_steps("");
  if (targeting.steps && targeting.steps->value) {
    const contract::StepsRequest& requested = *targeting.steps->value;
    CO_TRY(Steps steps, contract::merge_steps(requested, drop_replaced_steps(change.steps, targeting)));
    std::vector<Guard> policy_guards;
    if (requested.guard) {
      CO_TRY(policy_guards, co_await take_policy_guards(services, ctx, change.environment, steps));
    }
    CO_TRYV(prepare_steps(services, requested, steps, policy_guards));
    out.set_steps(serialize(steps));
  }
  const bool has_merged_values = out.has_selector() || !out.steps().empty();
  if (has_merged_values && is_in_progress(change.state) && services.command_version >= state::kCommandVersion21)
    out.set_base_state_revision(change.state_revision);
  co_return out;
}

Task<Result<>> target_named_gray_release(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                         contract::PublishChangeRequest& request) {
  if (change.state != ChangeState::open || change.name.empty() || change.is_pending()) co_return Result<>{};
  if (request.publish_at) co_return fail(errors::GrayReleaseScheduled{});
  if (request.targeting) {
    if (request.targeting->name.empty()) request.targeting->name = change.name;
    co_return Result<>{};
  }
  CO_TRY(const auto others,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_active_changes,
                              change.environment, change.application));
  const auto is_replaced = [&](const Change& other) {
    return is_in_progress(other.state) && other.name == change.name && other.overlaps(change);
  };
  if (std::ranges::none_of(others, is_replaced))
    co_return fail(errors::GrayReleaseHasEnded{.number = change.number, .name = change.name});
  request.targeting = contract::Targeting{.name = change.name};
  co_return Result<>{};
}

}  // namespace cc::service
