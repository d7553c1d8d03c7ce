#include "store/state/apply/rule_merge.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "store/state/apply/errors.h"
#include "store/state/command_version.h"
#include "store/state/commands/freeze_codec.h"
#include "store/state/tables/rule_columns.h"

namespace cc::state {
namespace {

// Returns `stored` with the additions and removals that lead from `base` to `updated`.
template <class T>
std::vector<T> merge_rule_items(const std::vector<T>& base, const std::vector<T>& updated, std::vector<T> stored) {
  const auto has = [](const std::vector<T>& items, const T& item) { return std::ranges::count(items, item) != 0; };
  std::erase_if(stored, [&](const T& item) { return has(base, item) && !has(updated, item); });
  for (const T& item : updated) {
    if (!has(base, item) && !has(stored, item)) stored.push_back(item);
  }
  return stored;
}

// Gives `updated` the stored value, unless it differs from `base`. Returns false if all three differ.
template <class T>
bool merge_rule_value(const T& base, T& updated, const T& stored) {
  if (updated == base) updated = stored;
  return stored == base || stored == updated;
}

bool merge_rule_steps(const std::optional<Steps>& base, std::optional<Steps>& updated,
                      const std::optional<Steps>& stored) {
  if (!base || !updated || !stored) return merge_rule_value(base, updated, stored);
  // A new member does not compile until it is named here.
  auto& [instance_count, shares, interval, bake_time, guards, publish, auto_rollback, waits_for_restart] = *updated;
  return merge_rule_value(base->instance_count, instance_count, stored->instance_count) &&
         merge_rule_value(base->shares, shares, stored->shares) &&
         merge_rule_value(base->interval, interval, stored->interval) &&
         merge_rule_value(base->bake_time, bake_time, stored->bake_time) &&
         merge_rule_value(base->guards, guards, stored->guards) &&
         merge_rule_value(base->publish, publish, stored->publish) &&
         merge_rule_value(base->auto_rollback, auto_rollback, stored->auto_rollback) &&
         merge_rule_value(base->waits_for_restart, waits_for_restart, stored->waits_for_restart) &&
         (instance_count != 0 || !shares.empty());
}

std::vector<FreezeWindow> to_freeze_windows(const log::FreezeList& list) {
  std::vector<FreezeWindow> freezes;
  for (const log::Freeze& entry : list.items())
    freezes.push_back(from_proto(entry));
  return freezes;
}

}  // namespace

Result<Environment> keep_concurrent_rule_updates(ApplyContext& context, const log::PutEnvironment& op,
                                                 const Environment& stored, Environment updated) {
  if (op.has_freezes()) updated.freezes = to_freeze_windows(op.freezes());
  if (!context.supports_command_version(kCommandVersion21)) return updated;
  const log::PutEnvironment& base = op.base();
  if (base.has_freezes())
    updated.freezes = merge_rule_items(to_freeze_windows(base.freezes()), updated.freezes, stored.freezes);
  if (base.has_exempt_applications()) {
    updated.exempt_applications = merge_rule_items(LineListCodec::parse(base.exempt_applications()),
                                                   updated.exempt_applications, stored.exempt_applications);
  }
  if (base.has_steps() && !merge_rule_steps(StepsCodec::parse(base.steps()), updated.steps, stored.steps))
    return context.reject_as_outdated(errors::StepsWereChanged{});
  return updated;
}

}  // namespace cc::state
