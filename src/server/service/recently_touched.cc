#include "server/service/recently_touched.h"

#include <ranges>
#include <utility>

namespace cc::service {

void RecentlyTouched::add(Revision before, Revision after, std::shared_ptr<const TouchedSet> touched) {
  constexpr std::size_t kMaxBatches = 64;
  newest_ = after;
  if (!touched) return batches_.clear();
  if (after <= before) return;
  if (batches_.size() == kMaxBatches) batches_.pop_front();
  batches_.push_back({.before = before, .after = after, .touched = std::move(touched)});
}

std::optional<std::vector<Touched>> RecentlyTouched::since(Revision revision, const identity::Caller& caller) const {
  if (revision < (batches_.empty() ? newest_ : batches_.front().before)) return std::nullopt;
  TouchedSet all;
  for (const Batch& batch : batches_ | std::views::reverse) {
    if (batch.after <= revision) break;
    if (batch.touched->is_unknown()) return std::nullopt;
    for (const Touched& each : batch.touched->items()) {
      // Such a kind can be that of an object which the caller may not see.
      if (each.application.empty() && !caller.may(Permission::read)) return std::nullopt;
      const Permission needed = each.kind == "draft" ? Permission::read_draft : Permission::read;
      if (each.application.empty() || caller.may(needed, each.environment, each.application))
        all.add(each.kind, each.environment, each.application);
    }
  }
  return all.is_unknown() ? std::nullopt : std::optional(all.items());
}

}  // namespace cc::service
