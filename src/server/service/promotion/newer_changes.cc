#include "server/service/promotion/newer_changes.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "documents/diff/key_diff.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_patterns.h"
#include "server/service/secrets/secret_access.h"

namespace cc::service {
namespace {

// A name that stays when list items move. Items without an identity share it.
std::string stable_key_name(const ChangedKey& row) {
  return strip_list_indexes(row.key) + '\n' + row.item_name;
}

// The last release that changed each key, by its stable_key_name(). The first release of a config changes nothing.
std::map<std::string, ReleaseInfo> find_last_key_changes(const RequestContext& ctx, const HistorySource& history,
                                                         ReleasePtr newer, Revision after, DiffBudget& budget) {
  constexpr int kMaxReleases = 20;
  std::map<std::string, ReleaseInfo> changes;
  for (int i = 0; i < kMaxReleases && newer->number > 1 && newer->revision > after; ++i) {
    if (history.deadline().is_expired()) break;
    const auto older = history.load_release(newer->address, newer->number - 1);
    if (!older || is_hidden_from_caller(ctx, *older->value)) break;
    if (!budget.try_consume(older->value->format, reveal_content(ctx, *older->value), newer->format,
                            reveal_content(ctx, *newer)))
      break;
    const auto keys = diff_keys(older->value->format, reveal_content(ctx, *older->value), newer->format,
                                reveal_content(ctx, *newer), history.deadline());
    for (const ChangedKey& entry : keys.value_or(std::vector<ChangedKey>()))
      changes.try_emplace(stable_key_name(entry), static_cast<const ReleaseInfo&>(*newer));
    newer = older->value;
  }
  return changes;
}

contract::PromotionTargetChange to_target_change(const ReleaseInfo& release) {
  return {.release_number = release.number,
          .author = release.author,
          .time = release.published_at,
          .emergency = !release.emergency_reason.empty()};
}

}  // namespace

void mark_newer_target_changes(const RequestContext& ctx, const HistorySource& history, const PromotionJob& job,
                               PromotedConfig& config, DiffBudget& budget) {
  if (!config.has_changes() || !job.source || !job.target) return;
  const ReleasePtr source = job.source->unpack(), target = job.target->unpack();
  if (!can_flatten(target->format)) {
    if (target->number > 1 && target->revision > source->revision) config.changed_in_target = to_target_change(*target);
    return;
  }
  if (config.keys.empty()) return;
  const auto target_changes = find_last_key_changes(ctx, history, target, 0, budget);
  Revision oldest = source->revision;
  for (const auto& [key, release] : target_changes)
    oldest = std::min(oldest, release.revision);
  const auto source_changes = find_last_key_changes(ctx, history, source, oldest, budget);
  if (target_changes.empty()) return;
  std::map<std::string, const ReleaseInfo*> later;
  for (const ChangedKey& row : diff_keys(target->format, reveal_content(ctx, *target), source->format,
                                         reveal_content(ctx, *source), history.deadline())
                                   .value_or(std::vector<ChangedKey>())) {
    const auto in_target = target_changes.find(stable_key_name(row)),
               in_source = source_changes.find(stable_key_name(row));
    if (in_target != target_changes.end() &&
        (in_source == source_changes.end() || in_source->second.revision < in_target->second.revision))
      later.emplace(row.key, &in_target->second);
  }
  for (contract::PromotedKey& entry : config.keys)
    if (const auto found = later.find(entry.key); found != later.end())
      entry.changed_in_target = to_target_change(*found->second);
}

}  // namespace cc::service
