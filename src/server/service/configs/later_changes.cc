#include "server/service/configs/later_changes.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "documents/keys/changed_keys.h"
#include "documents/keys/flat_keys.h"

namespace cc::service {
namespace {

// The last release that changed each key. The first release of a config changes nothing.
std::map<std::string, ReleaseInfo> last_changes_of_keys(const HistorySource& history, ReleasePtr newer, bool reveals,
                                                        Revision after, std::uint64_t& budget) {
  constexpr int kMaxReleases = 20;
  std::map<std::string, ReleaseInfo> changes;
  for (int i = 0; i < kMaxReleases && newer->version > 1 && newer->revision > after; ++i) {
    if (budget < newer->content.size() || history.until().passed()) break;
    budget -= newer->content.size();
    const auto older = history.release(newer->key, newer->version - 1);
    if (!older || (older->value->secret && !reveals)) break;
    const auto keys = changed_keys(older->value->format, older->value->content, newer->format, newer->content);
    for (const ChangedKey& each : keys.value_or(std::vector<ChangedKey>()))
      changes.try_emplace(each.key, static_cast<const ReleaseInfo&>(*newer));
    newer = older->value;
  }
  return changes;
}

contract::ChangeInTarget change_in_target(const ReleaseInfo& release) {
  return {.version = release.version,
          .author = release.author,
          .time = release.time,
          .emergency = !release.emergency.empty()};
}

}  // namespace

void mark_later_changes(const HistorySource& history, const PromotionJob& job, PromotedConfig& config,
                        std::uint64_t& budget) {
  if (!config.changes() || !job.source || !job.target) return;
  const ReleasePtr source = job.source->unpack(), target = job.target->unpack();
  if (!has_flat_keys(target->format)) {
    if (target->version > 1 && target->revision > source->revision)
      config.changed_in_target = change_in_target(*target);
    return;
  }
  if (config.keys.empty()) return;
  const auto there = last_changes_of_keys(history, target, job.reveals_target, 0, budget);
  Revision oldest = source->revision;
  for (const auto& [key, release] : there)
    oldest = std::min(oldest, release.revision);
  const auto here = last_changes_of_keys(history, source, job.reveals_source, oldest, budget);
  for (contract::PromotedKey& each : config.keys) {
    const auto in_target = there.find(each.key), in_source = here.find(each.key);
    if (in_target != there.end() &&
        (in_source == here.end() || in_source->second.revision < in_target->second.revision))
      each.changed_in_target = change_in_target(in_target->second);
  }
}

}  // namespace cc::service
