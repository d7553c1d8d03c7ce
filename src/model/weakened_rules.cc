#include "model/weakened_rules.h"

#include <algorithm>

namespace cc {
namespace {

bool has_same_times(const FreezeWindow& a, const FreezeWindow& b) {
  if (!a.weekly || !b.weekly) return !a.weekly && !b.weekly && a.starts_at == b.starts_at && a.ends_at == b.ends_at;
  return a.weekly->start == b.weekly->start && a.weekly->end == b.weekly->end &&
         a.weekly->time_zone == b.weekly->time_zone;
}

}  // namespace

std::vector<std::string> find_weakened_rules(const Environment& before, const Environment& after, Timestamp now) {
  const auto is_lifted = [&](const FreezeWindow& freeze) {
    return (freeze.weekly || freeze.ends_at > now) &&
           std::ranges::none_of(after.freezes,
                                [&](const FreezeWindow& remaining) { return has_same_times(freeze, remaining); });
  };
  const auto is_accepted = [&](const std::string& code) {
    return std::ranges::none_of(after.refuse_warnings,
                                [&](const std::string& remaining) { return remaining == code || remaining == "all"; });
  };
  std::vector<std::string> rules;
  if (after.approvals < before.approvals) rules.emplace_back("approvals");
  if (std::ranges::any_of(before.freezes, is_lifted)) rules.emplace_back("freezes");
  if (std::ranges::any_of(before.refuse_warnings, is_accepted)) rules.emplace_back("refuse_warnings");
  if (before.declared_applications_only && !after.declared_applications_only)
    rules.emplace_back("declared_applications_only");
  if (after.allow_quick_rollback && !before.allow_quick_rollback) rules.emplace_back("quick_rollback");
  if (!before.steps) return rules;
  const auto is_new = [&](const std::string& application) {
    return std::ranges::find(before.exempt_applications, application) == before.exempt_applications.end();
  };
  const auto is_kept = [&](const Guard& guard) {
    return std::ranges::any_of(after.steps->guards, [&](Guard remaining) {
      remaining.stop_on_failure =
          remaining.stop_on_failure && guard.stop_on_failure;  // Stopping is stricter than pausing.
      return remaining == guard;
    });
  };
  if (!after.steps || !satisfies_required_steps(*after.steps, *before.steps) ||
      after.steps->required_bake_time() < before.steps->required_bake_time() ||
      (before.steps->auto_rollback && !after.steps->auto_rollback) ||
      !std::ranges::all_of(before.steps->guards, is_kept))
    rules.emplace_back("steps");
  if (after.steps && std::ranges::any_of(after.exempt_applications, is_new)) rules.emplace_back("exempt");
  return rules;
}

}  // namespace cc
