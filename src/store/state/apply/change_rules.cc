#include "store/state/apply/change_rules.h"

#include "base/text/text.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/environment_rows.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/json_text.h"

namespace cc::state {
namespace {

std::unexpected<Error> frozen(const std::string& environment, const Frozen& freeze) {
  const std::string until = format_time(freeze.until);
  ErrorValue end = until;
  if (!freeze.reason.empty()) end = errors::FreezeEndWithReason{.time = until, .reason = printable(freeze.reason)};
  return fail(errors::EnvironmentFrozen{.environment = environment, .until = end},
              json_text({{"rule", "freeze"}, {"until", until}, {"reason", freeze.reason}}));
}

std::unexpected<Error> not_approved(const ApplyContext& context, const std::string& environment, std::uint32_t needed) {
  const std::uint32_t approvals = context.reviewed ? context.reviewed->approvals : 0;
  const std::string details = json_text({{"rule", "approvals"}, {"approvals", approvals}, {"needed", needed}});
  if (!context.reviewed)
    return fail(errors::ChangeRequestRequired{.environment = environment, .needed = needed}, details);
  const std::uint64_t number = context.reviewed->number;
  if (context.reviewed->hidden)
    return fail(errors::ApprovalsOfSecretsMissing{.number = number, .approvals = approvals, .needed = needed}, details);
  return fail(errors::ApprovalsMissing{.number = number, .approvals = approvals, .needed = needed}, details);
}

}  // namespace

AllChangeRules read_change_rules(Database& database) {
  AllChangeRules all;
  for (const Environment& each : all_environments(database)) {
    if (each.approvals == 0 && each.freezes.empty() && !each.steps) continue;
    all.emplace(
        each.name,
        ChangeRules{.approvals = each.approvals, .freezes = each.freezes, .steps = each.steps, .exempt = each.exempt});
  }
  return all;
}

Result<> check_change_allowed(const ApplyContext& context, const std::string& environment, std::optional<Wall> when) {
  const auto rules = context.cursor.change_rules.find(environment);
  if (rules == context.cursor.change_rules.end() || !context.command.emergency().empty()) return {};
  const auto freeze = frozen_at(rules->second.freezes, when.value_or(context.now()));
  if (freeze) return frozen(environment, *freeze);
  const std::uint32_t approvals = context.reviewed ? context.reviewed->approvals : 0;
  if (approvals < rules->second.approvals) return not_approved(context, environment, rules->second.approvals);
  return {};
}

}  // namespace cc::state
