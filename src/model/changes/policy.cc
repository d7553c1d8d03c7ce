#include "model/changes/policy.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "model/changes/errors.h"

namespace cc {
namespace {

constexpr const char* kStepsRuleDetails = R"({"rule":"steps"})";

bool is_possible(ChangeState state, ChangeAction action) {
  switch (action) {
    case ChangeAction::update:
    case ChangeAction::send_back:
    case ChangeAction::close:
      return state == ChangeState::open;
    case ChangeAction::approve:
    case ChangeAction::publish:
    case ChangeAction::target:
    case ChangeAction::pause:
      return !has_ended(state);
    case ChangeAction::advance:
      return state == ChangeState::rolling_out;
    case ChangeAction::resume:
      return state == ChangeState::paused;
    case ChangeAction::stop:
      return is_in_progress(state);
    case ChangeAction::roll_back:
      return state == ChangeState::published;
  }
  std::unreachable();
}

LocalizedMessage describe_change_state(ChangeState state) {
  switch (state) {
    case ChangeState::open:
      return errors::ChangeIsOpen{};
    case ChangeState::rolling_out:
      return errors::ChangeIsRollingOut{};
    case ChangeState::paused:
      return errors::ChangeIsPaused{};
    case ChangeState::published:
      return errors::ChangeIsPublished{};
    case ChangeState::stopped:
      return errors::ChangeWasStopped{};
    case ChangeState::rolled_back:
      return errors::ChangeWasRolledBack{};
    case ChangeState::closed:
      return errors::ChangeWasClosed{};
  }
  std::unreachable();
}

Result<> check_not_frozen(const Policy& policy, const ChangeFacts& facts) {
  const auto freeze = facts.is_emergency ? std::nullopt : find_active_freeze(policy.freezes, facts.now);
  if (!freeze) return {};
  const std::string until = format_timestamp(freeze->ends_at);
  MessageArg end = until;
  if (!freeze->reason.empty())
    end = errors::FreezeEndWithReason{.time = until, .reason = escape_unprintable(freeze->reason)};
  return fail(
      errors::EnvironmentFrozen{.environment = describe_policy_scope(policy), .until = end},
      boost::json::serialize(boost::json::object{{"rule", "freeze"}, {"until", until}, {"reason", freeze->reason}}));
}

// `number` is 0 for a change that cannot have been reviewed, because it is being made right now.
Result<> check_approved(const Policy& policy, ChangeNumber number, const ChangeFacts& facts) {
  const std::uint32_t approvals = number == 0 ? 0 : facts.approvals;
  const std::uint32_t needed = number == 0 ? policy.approvals : facts.approvals_needed;
  if (facts.is_emergency || approvals >= needed) return {};
  const std::string details =
      boost::json::serialize(boost::json::object{{"rule", "approvals"}, {"approvals", approvals}, {"needed", needed}});
  if (number == 0)
    return fail(errors::ReviewRequired{.environment = describe_policy_scope(policy), .needed = needed}, details);
  if (facts.has_masked_edits)
    return fail(errors::ApprovalsOfSecretsMissing{.number = number, .approvals = approvals, .needed = needed}, details);
  return fail(errors::ApprovalsMissing{.number = number, .approvals = approvals, .needed = needed}, details);
}

Result<> check_up_to_date(const Change& change, const ChangeFacts& facts) {
  if (facts.outdated_config.empty()) return {};
  const std::string details = boost::json::serialize(boost::json::object{{"address", facts.outdated_config}});
  if (change.state == ChangeState::open)
    return fail(errors::EditOutdated{.key = facts.outdated_config, .number = change.number}, details);
  return fail(errors::GrayReleaseOutdated{.key = facts.outdated_config, .number = change.number}, details);
}

// Checks that the edits can be served to some instances only.
Result<> check_can_start(const Change& change, const ChangeFacts& facts) {
  if (!facts.secrecy_config.empty())
    return fail(errors::CannotChangeSecrecyForSome{.key = facts.secrecy_config}, kStepsRuleDetails);
  if (change.edits.size() <= kMaxEditsInProgress) return {};
  return fail(errors::TooManyEditsInProgress{.count = change.edits.size(), .limit = kMaxEditsInProgress},
              kStepsRuleDetails);
}

// Only an open change can wait, because one in progress already has instances.
Result<Route> wait_for_blocker(const Change& change, const ChangeFacts& facts) {
  if (change.state == ChangeState::open) return Route::wait;
  return fail(errors::ChangeBlocked{.number = facts.blocked_by});
}

std::unexpected<Error> keeps_its_steps_error(const Policy& policy, const Change& change) {
  return fail(errors::RolloutKeepsItsSteps{.number = change.number, .environment = describe_policy_scope(policy)},
              kStepsRuleDetails);
}

// Returns true if a person may publish a rollout without its remaining steps, which takes a pause that no publisher can
// bring about. Publishers choose their own guards, may administer their team, and control their access keys, schemas
// and instances. That leaves the guard of the environment, and a restore.
bool can_overrule_pause(const Policy& policy, const Change& change, const ChangeFacts& facts) {
  if (change.state != ChangeState::paused || !change.stop) return false;
  const Stop& stop = *change.stop;
  if (facts.can_overrule_any_automatic_pause) return stop.kind != Stop::Kind::manual;
  if (stop.kind == Stop::Kind::restore) return true;
  const boost::json::value* const reason = stop.cause.if_contains("reason");
  const bool is_guard_silent =
      reason != nullptr && reason->is_string() && reason->get_string() == errors::GuardSilent::kReason;
  if (stop.kind != Stop::Kind::guard && !is_guard_silent) return false;
  // The record does not say which guard it was.
  return !change.steps->guards.empty() && std::ranges::all_of(change.steps->guards, [&](const Guard& guard) {
    return std::ranges::count(policy.steps->guards, guard) != 0 && std::ranges::count(policy.team_guards, guard) == 0;
  });
}

Result<Route> route_publish(const Policy& policy, const Change& change, const ChangeFacts& facts) {
  const bool is_exempt =
      facts.from_compat_protocol && std::ranges::count(policy.exempt_applications, change.application);
  if (!policy.steps || facts.is_emergency || is_exempt || change.kind == ChangeKind::rollback) return Route::now;
  if (is_in_progress(change.state) && change.is_rollout()) {
    if (can_overrule_pause(policy, change, facts)) return Route::now;
    return keeps_its_steps_error(policy, change);
  }
  if (!facts.reaches_instances && facts.blocked_by == 0) return Route::now;
  if (facts.from_compat_protocol && policy.team_requires_steps)
    return fail(errors::TeamStepsRequiredOfOtherProtocol{.environment = describe_policy_scope(policy)},
                kStepsRuleDetails);
  if (facts.from_compat_protocol)
    return fail(errors::StepsRequiredOfOtherProtocol{.environment = policy.name, .application = change.application},
                kStepsRuleDetails);
  if (facts.empties_application)
    return fail(errors::CannotDeleteLastConfig{.scope = change.scope()}, kStepsRuleDetails);
  if (facts.reaches_instances) TRYV(check_can_start(change, facts));
  return facts.blocked_by == 0 ? Route::steps : wait_for_blocker(change, facts);
}

// Keeps a gray release from taking the place of the required steps. REQUIRES: policy.steps
Result<> check_within_required_steps(const Policy& policy, const Change& change, const ChangeFacts& facts) {
  const Change& targeted = *facts.targeted;
  const Audience& audience = targeted.audience;
  const auto weak_steps_error = [&] {
    return fail(errors::StepsWeakerThanRequired{.environment = describe_policy_scope(policy),
                                                .steps = to_string(*policy.steps)},
                kStepsRuleDetails);
  };
  if (const std::optional<Steps>& steps = targeted.steps) {
    // The number of instances is not known here, so even a few of them may be all.
    if (!audience.has_selector() && steps->instance_count > std::max(1U, policy.steps->instance_count))
      return weak_steps_error();
    if (steps->publish || (!steps->shares.empty() && steps->shares.back() > kMaxManualShare)) {
      const bool is_at_first_step = change.state == ChangeState::open && audience.members.empty() &&
                                    audience.share() == (steps->instance_count != 0 ? 0 : steps->next_share(0));
      if (is_at_first_step && !audience.has_selector() && satisfies_required_steps(*steps, *policy.steps)) return {};
      return weak_steps_error();
    }
  }
  if (audience.has_selector()) return {};
  return check_gray_coverage(describe_policy_scope(policy), change.edits.front().address.to_string(),
                             {.reached = final_share(targeted) + facts.other_manual_share, .total = kSlotCount});
}

// Returns true if no instance can get `after` that would not have got `before`.
bool only_narrows(const Change& before, const Change& after) {
  const Audience &from = before.audience, &to = after.audience;
  return is_in_progress(before.state) && to.share() <= from.share() && (!after.steps || after.steps == before.steps) &&
         std::tie(to.labels, to.ip_ranges, to.members) == std::tie(from.labels, from.ip_ranges, from.members);
}

Result<Route> route_targeting(const Policy& policy, const Change& change, const ChangeFacts& facts) {
  const bool requires_steps = policy.steps && !facts.is_emergency;
  if (requires_steps && is_in_progress(change.state) && change.is_rollout())
    return keeps_its_steps_error(policy, change);
  if (change.state == ChangeState::open) TRYV(check_can_start(change, facts));
  if (facts.targeted == nullptr || only_narrows(change, *facts.targeted)) return Route::now;
  TRYV(check_up_to_date(change, facts));
  if (requires_steps) TRYV(check_within_required_steps(policy, change, facts));
  if (!facts.targeted->has_steps_ahead()) return Route::now;
  // The emergency that allows this command will not cover the leader's steps.
  if (!check_approved(policy, change.number,
                      {.approvals = facts.approvals, .approvals_needed = facts.approvals_needed}))
    return fail(errors::StepsWithoutApprovals{.environment = describe_policy_scope(policy)});
  return facts.blocked_by == 0 ? Route::now : wait_for_blocker(change, facts);
}

}  // namespace

Policy merge_team_rules(Policy policy, std::string team, const TeamRules& team_rules) {
  policy.team = std::move(team);
  policy.approvals = std::max(policy.approvals, team_rules.approvals);
  policy.freezes.insert(policy.freezes.end(), team_rules.freezes.begin(), team_rules.freezes.end());
  if (team_rules.steps) {
    policy.team_requires_steps = true;
    for (const Guard& guard : team_rules.steps->guards) {
      if (!policy.steps || std::ranges::count(policy.steps->guards, guard) == 0) policy.team_guards.push_back(guard);
    }
    policy.steps = policy.steps ? merge_required_steps(*policy.steps, *team_rules.steps) : *team_rules.steps;
    policy.exempt_applications.clear();
  }
  return policy;
}

MessageArg describe_policy_scope(const Policy& policy) {
  if (policy.team.empty()) return policy.name;
  return errors::EnvironmentOfTeam{.environment = policy.name, .team = policy.team};
}

std::string_view to_string(ChangeAction action) {
  static constexpr auto kNames =
      std::to_array<std::string_view>({"update", "approve", "send_back", "close", "publish", "target", "advance",
                                       "pause", "resume", "stop", "roll_back"});
  return kNames.at(std::to_underlying(action));
}

Result<> check_gray_coverage(const MessageArg& scope, const std::string& address, const GrayCoverage& coverage) {
  if (coverage.has_unknown_readers)
    return fail(errors::GrayReachUnknown{.environment = scope, .key = address}, kStepsRuleDetails);
  // The first step of a rollout would also give it to one instance.
  if (coverage.reached <= 1 || coverage.reached * kSlotCount <= coverage.total * kMaxManualShare) return {};
  return fail(
      errors::GrayReachesTooMany{.environment = scope, .key = address, .limit = format_percent(kMaxManualShare)},
      kStepsRuleDetails);
}

std::uint32_t final_share(const Change& change) {
  const bool has_shares = change.steps && !change.steps->shares.empty();
  return std::max(change.audience.share(), has_shares ? change.steps->shares.back() : 0);
}

Result<Route> evaluate_policy(const Policy& policy, const Change& change, ChangeAction action,
                              const ChangeFacts& facts) {
  using enum ChangeAction;
  if (!is_possible(change.state, action)) {
    return fail(errors::ChangeInWrongState{.number = change.number, .state = describe_change_state(change.state)},
                boost::json::serialize(boost::json::object{{"state", to_string(change.state)}}));
  }
  if (action == pause && !change.is_pending() && change.step_due_at == Timestamp{})
    return fail(errors::ChangeHasNoSteps{.number = change.number});
  // No rule prevents what gives the edits to no further instance.
  if (action == update || action == send_back || action == close || action == pause || action == stop)
    return Route::now;
  if (change.sent_back) return fail(errors::ChangeSentBack{.number = change.number});
  if (action == approve || facts.is_quick_rollback) return Route::now;

  TRYV(check_not_frozen(policy, facts));
  // A rollback is a change of its own, which the approvals of this one do not cover.
  TRYV(check_approved(policy, action == roll_back ? 0 : change.number, facts));
  if (action == roll_back || action == resume) return Route::now;
  if (action == target) return route_targeting(policy, change, facts);
  TRYV(check_up_to_date(change, facts));
  return action == advance ? Route::now : route_publish(policy, change, facts);
}

}  // namespace cc
