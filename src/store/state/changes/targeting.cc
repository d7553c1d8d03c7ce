#include "store/state/changes/targeting.h"

#include <utility>
#include <vector>

#include "store/state/apply/apply_context.h"
#include "store/state/changes/errors.h"

namespace cc::state {
namespace {

// `before` is absent if the change has had no audience yet.
Result<std::uint32_t> compute_share(const log::Targeting& targeting, const Steps& new_steps,
                                    std::optional<std::uint32_t> before) {
  const std::uint32_t first_step = new_steps.next_share(0);
  if (targeting.has_share()) {
    if (new_steps.instance_count != 0) return fail(errors::FirstStepGivenTwice{});
    if (first_step == 0 || first_step > targeting.share()) return targeting.share();
    return fail(
        errors::FirstStepTooSmall{.step = format_percent(first_step), .percentage = format_percent(targeting.share())});
  }
  if (new_steps.instance_count != 0 || !targeting.selector().members().empty()) return before.value_or(0);
  const bool loses_its_members = before == 0U && targeting.has_selector();
  if (before && !loses_its_members) return *before;
  return first_step != 0 ? first_step : kSlotCount;
}

bool is_overlapping_gray_release(const Change& other, const Change& change) {
  return other.number != change.number && !other.is_rollout() && other.overlaps(change);
}

}  // namespace

Result<> set_share(Change& change, std::uint32_t share, std::span<const Change> in_progress) {
  std::vector<Audience> others;
  for (const Change& other : in_progress) {
    // Like a publish, a rollout is for all instances that no gray release takes.
    if (!change.is_rollout() && is_overlapping_gray_release(other, change)) others.push_back(other.audience);
  }
  return allocate_slots(change.audience, share, others);
}

Result<Change> apply_targeting(Change change, const log::Targeting& targeting, const Policy& policy,
                               std::span<const Change> in_progress, ChangeFacts& facts) {
  Audience& audience = change.audience;
  const std::optional<std::uint32_t> before = audience.seed.empty() ? std::nullopt : std::optional(audience.share());
  Steps new_steps;
  if (!targeting.steps().empty()) {
    TRY(new_steps, parse_steps(targeting.steps()));
  }
  TRY(const std::uint32_t share, compute_share(targeting, new_steps, before));
  if (audience.seed.empty()) audience.seed = change.scope();
  if (targeting.has_selector()) {
    const log::Targeting::Selector& selector = targeting.selector();
    audience.labels.assign(selector.labels().begin(), selector.labels().end());
    audience.ip_ranges.assign(selector.ip_ranges().begin(), selector.ip_ranges().end());
    audience.members.assign(selector.members().begin(), selector.members().end());
  }
  if (targeting.has_steps()) {
    if (targeting.has_share()) new_steps.shares.insert(new_steps.shares.begin(), share);
    if (policy.steps) add_guards(new_steps, *policy.steps);
    change.steps = targeting.steps().empty() ? std::nullopt : std::optional(std::move(new_steps));
    change.tried_members.clear();
  }
  TRYV(set_share(change, share, in_progress));
  for (const Change& other : in_progress) {
    if (is_overlapping_gray_release(other, change) && !other.audience.has_selector())
      facts.other_manual_share += final_share(other);
  }
  return change;
}

Result<> check_audiences_unchanged(ApplyContext& context, const Change& change, const log::Targeting& targeting,
                                   std::span<const Change> in_progress) {
  if (!targeting.has_audiences_revision()) return {};
  for (const Change& other : in_progress) {
    if (other.state_revision > targeting.audiences_revision() && other.number != change.number &&
        (!other.is_rollout() || other.pinned_audience) && other.overlaps(change))
      return context.reject_as_outdated(errors::ChangeWasUpdated{.number = other.number});
  }
  return {};
}

void begin_required_steps(Change& change, const Steps& steps) {
  if (is_in_progress(change.state) && !change.pinned_audience) change.pinned_audience = change.audience;
  change.audience = {.seed = change.scope()};
  if (steps.instance_count == 0) change.audience.slots = {{.begin = 0, .end = steps.next_share(0)}};
  change.steps = steps;
  change.steps->publish = true;
  change.tried_members.clear();
}

}  // namespace cc::state
