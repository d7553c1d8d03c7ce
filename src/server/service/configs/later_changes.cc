#include "server/service/configs/later_changes.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "documents/keys/changed_keys.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/property_pattern.h"
#include "server/service/secrets/open_secrets.h"

namespace cc::service {
namespace {

// A name that stays when list items move. Items without an identity share it.
std::string lasting_name(const ChangedKey& row) {
  return without_list_indexes(row.key) + '\n' + row.item_name;
}

// The last release that changed each key, by its lasting_name(). The first release of a config changes nothing.
std::map<std::string, ReleaseInfo> last_changes_of_keys(const Call& call, const HistorySource& history,
                                                        ReleasePtr newer, Revision after, std::uint64_t& budget) {
  constexpr int kMaxReleases = 20;
  std::map<std::string, ReleaseInfo> changes;
  for (int i = 0; i < kMaxReleases && newer->version > 1 && newer->revision > after; ++i) {
    if (budget < newer->content.size() || history.until().passed()) break;
    budget -= newer->content.size();
    const auto older = history.release(newer->key, newer->version - 1);
    if (!older || hides(call, *older->value)) break;
    const auto keys = changed_keys(older->value->format, open_content(call, *older->value), newer->format,
                                   open_content(call, *newer), history.until());
    for (const ChangedKey& each : keys.value_or(std::vector<ChangedKey>()))
      changes.try_emplace(lasting_name(each), static_cast<const ReleaseInfo&>(*newer));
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

void mark_later_changes(const Call& call, const HistorySource& history, const PromotionJob& job, PromotedConfig& config,
                        std::uint64_t& budget) {
  if (!config.changes() || !job.source || !job.target) return;
  const ReleasePtr source = job.source->unpack(), target = job.target->unpack();
  if (!has_flat_keys(target->format)) {
    if (target->version > 1 && target->revision > source->revision)
      config.changed_in_target = change_in_target(*target);
    return;
  }
  if (config.keys.empty()) return;
  const auto there = last_changes_of_keys(call, history, target, 0, budget);
  Revision oldest = source->revision;
  for (const auto& [key, release] : there)
    oldest = std::min(oldest, release.revision);
  const auto here = last_changes_of_keys(call, history, source, oldest, budget);
  if (there.empty()) return;
  std::map<std::string, const ReleaseInfo*> later;
  for (const ChangedKey& row : changed_keys(target->format, open_content(call, *target), source->format,
                                            open_content(call, *source), history.until())
                                   .value_or(std::vector<ChangedKey>())) {
    const auto in_target = there.find(lasting_name(row)), in_source = here.find(lasting_name(row));
    if (in_target != there.end() &&
        (in_source == here.end() || in_source->second.revision < in_target->second.revision))
      later.emplace(row.key, &in_target->second);
  }
  for (contract::PromotedKey& each : config.keys)
    if (const auto found = later.find(each.key); found != later.end())
      each.changed_in_target = change_in_target(*found->second);
}

}  // namespace cc::service
