#include "server/service/recent_commits.h"

#include <ranges>
#include <utility>

namespace cc::service {

void RecentCommits::add(Revision from_revision, Revision to_revision,
                        std::shared_ptr<const ChangedResourceSet> changed_resources) {
  constexpr std::size_t kMaxBatches = 64;
  latest_revision_ = to_revision;
  if (!changed_resources) return batches_.clear();
  if (to_revision <= from_revision) return;
  if (batches_.size() == kMaxBatches) batches_.pop_front();
  batches_.push_back(
      {.from_revision = from_revision, .to_revision = to_revision, .changed_resources = std::move(changed_resources)});
}

std::optional<std::vector<ChangedResource>> RecentCommits::changes_since(Revision revision,
                                                                         const identity::Caller& caller) const {
  if (revision < (batches_.empty() ? latest_revision_ : batches_.front().from_revision)) return std::nullopt;
  ChangedResourceSet visible;
  for (const Batch& batch : batches_ | std::views::reverse) {
    if (batch.to_revision <= revision) break;
    if (batch.changed_resources->has_everything_changed()) return std::nullopt;
    for (const ChangedResource& item : batch.changed_resources->items()) {
      // A change outside any application may concern an object that the caller cannot see.
      if (item.application.empty() && !caller.has_permission(Permission::read)) return std::nullopt;
      const Permission needed = item.kind == "draft" ? Permission::read_draft : Permission::read;
      if (item.application.empty() || caller.has_permission(needed, item.environment, item.application))
        visible.add(item.kind, item.environment, item.application);
    }
  }
  return visible.has_everything_changed() ? std::nullopt : std::optional(visible.items());
}

}  // namespace cc::service
