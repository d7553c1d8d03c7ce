#include "server/service/changes/gray_reach.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "base/text/text.h"
#include "model/changes/audience.h"
#include "model/changes/policy.h"
#include "model/changes/steps.h"
#include "server/service/changes/edited_keys.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/run_on_worker.h"
#include "store/state/changes/targeting.h"

namespace cc::service {
namespace {

// The instances that one change can reach without the required steps.
struct GrayReach {
  const Change* change = nullptr;
  AudienceMatcher audience;
  std::size_t unchosen_count = 0;  // The leader has yet to choose this many for the first step.
  bool is_plain_percentage = false;
};

// The policy accepts such steps only if they are no faster than the required ones.
bool is_judged_by_its_steps(const Change& change) {
  return change.is_rollout() || (change.steps && !change.audience.has_selector() && !change.steps->shares.empty() &&
                                 change.steps->shares.back() > kMaxManualShare);
}

// Gives each gray release the slots of its last step. `changes` ends with the new one, which first takes `share`.
void allocate_final_slots(std::vector<Change>& changes, std::uint32_t share) {
  const auto allocate = [&](Change& change, std::uint32_t wanted) {
    // The state refuses or pauses it if too few are free, but another gray release may have ended by then.
    Change beside_others = change, alone = change;
    if (state::set_share(beside_others, wanted, changes)) {
      change.audience = std::move(beside_others.audience);
    } else if (state::set_share(alone, wanted, {})) {
      change.audience = std::move(alone.audience);
    }
  };
  allocate(changes.back(), share);
  for (Change& change : changes) {
    if (!is_judged_by_its_steps(change)) allocate(change, final_share(change));
  }
}

std::size_t count_unchosen(const Change& change, std::uint32_t share) {
  if (!change.steps || share != 0 || is_judged_by_its_steps(change)) return 0;
  const std::size_t wanted = change.steps->instance_count;
  return wanted - std::min(wanted, change.audience.members.size());
}

std::size_t count_reached(std::span<const InstanceIdentity> instances, std::span<const GrayReach* const> reaches) {
  std::vector<const InstanceIdentity*> spared;
  for (const InstanceIdentity& instance : instances) {
    if (std::ranges::none_of(reaches, [&](const GrayReach* reach) { return reach->audience.matches(instance); }))
      spared.push_back(&instance);
  }
  std::size_t chosen = 0;
  for (const GrayReach* const reach : reaches) {
    if (reach->unchosen_count == 0) continue;
    const auto candidates = std::ranges::count_if(
        spared, [&](const InstanceIdentity* instance) { return reach->audience.matches_selector(*instance); });
    chosen += std::min(reach->unchosen_count, static_cast<std::size_t>(candidates));
  }
  return instances.size() - spared.size() + std::min(chosen, spared.size());
}

// Programs merge the configs of an application, so two of them can give one key the same value.
class SharedKeys {
 public:
  SharedKeys(const state::Queries& queries, const Deadline& deadline) : queries_(queries), deadline_(deadline) {}

  // Returns true if `other` edits the config of `edit`, or one of its keys. Keys that are not known may be the same.
  bool meets(const Change& change, const Edit& edit, const Change& other) {
    if (other.find_edit(edit.address) != nullptr) return true;
    return has_keys(edit) && std::ranges::any_of(other.edits, [&](const Edit& their) {
             if (!has_keys(their)) return false;
             const Keys &ours = list_keys(change, edit), &theirs = list_keys(other, their);
             return !ours || !theirs ||
                    std::ranges::any_of(*ours, [&](const std::string& key) { return theirs->contains(key); });
           });
  }

 private:
  using Keys = std::optional<std::set<std::string>>;

  static bool has_keys(const Edit& edit) { return edit.remove || can_flatten(edit.format); }

  const Keys& list_keys(const Change& change, const Edit& edit) {
    const auto [entry, is_new] = keys_.try_emplace(&edit);
    const auto edited = is_new ? find_edited_keys(queries_, change.number, edit, deadline_) : std::nullopt;
    if (!edited) return entry->second;
    entry->second.emplace();
    for (const ChangedKey& changed : *edited) {
      // Spring and the environment of a process have several spellings for one key.
      std::string key;
      for (const char c : changed.key) {
        if (c != '-' && c != '_' && c != '.') key += to_ascii_lower(c);
      }
      entry->second->insert(std::move(key));
    }
    return entry->second;
  }

  const state::Queries& queries_;
  const Deadline& deadline_;
  std::map<const Edit*, Keys> keys_;
};

}  // namespace

Task<Result<>> check_gray_reach(ServiceContext& services, const RequestContext& ctx, Change change, std::uint32_t share,
                                std::vector<Change> others) {
  if (is_judged_by_its_steps(change)) co_return Result<>{};
  // A gray release that waits for a rollout will start without another request.
  std::erase_if(others, [&](const Change& other) {
    const bool will_start = other.is_pending() && other.steps;
    return other.number == change.number || !(is_in_progress(other.state) || will_start);
  });
  std::vector<Change> changes = std::move(others);
  std::vector<std::size_t> unchosen;
  unchosen.reserve(changes.size() + 1);
  for (const Change& other : changes)
    unchosen.push_back(count_unchosen(other, other.audience.share()));
  unchosen.push_back(count_unchosen(change, share));
  changes.push_back(std::move(change));
  allocate_final_slots(changes, share);

  const Change& gray = changes.back();
  const auto overlapping_count =
      std::ranges::count_if(changes, [&](const Change& each) { return each.overlaps(gray); });
  std::vector<GrayReach> reaches;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const Change& each = changes[i];
    // A gray release keeps its instances while it takes the required steps.
    if (each.pinned_audience) reaches.push_back({.change = &each, .audience = AudienceMatcher(*each.pinned_audience)});
    if (each.is_rollout()) continue;
    // The policy also limits the first step of a single gray release.
    const bool is_plain = !each.audience.has_selector() && each.audience.members.empty() && each.overlaps(gray) &&
                          (unchosen[i] == 0 || overlapping_count == 1);
    reaches.push_back({.change = &each,
                       .audience = AudienceMatcher(each.audience),
                       .unchosen_count = unchosen[i],
                       .is_plain_percentage = is_plain});
  }

  const auto group_reaches = [&](const state::Queries& queries) -> Result<std::vector<std::vector<const GrayReach*>>> {
    const Deadline deadline(services.clock, ctx.deadline);
    SharedKeys keys(queries, deadline);
    std::vector<std::vector<const GrayReach*>> by_edit;
    for (const Edit& edit : gray.edits) {
      std::vector<const GrayReach*>& group = by_edit.emplace_back();
      for (const GrayReach& reach : reaches) {
        if (keys.meets(gray, edit, *reach.change)) group.push_back(&reach);
      }
    }
    return by_edit;
  };
  CO_TRY(const auto reaches_by_edit, co_await query_state(services, ctx, WorkKind::sql_query, group_reaches));

  for (std::size_t i = 0; i < gray.edits.size(); ++i) {
    const ConfigAddress& address = gray.edits[i].address;
    if (!services.user_directory->requires_steps(address.environment, address.application, address.name)) continue;
    const std::vector<const GrayReach*>& of_config = reaches_by_edit[i];
    if (std::ranges::all_of(of_config, &GrayReach::is_plain_percentage)) continue;
    const std::string key = address.to_string();
    CO_TRY(const ConfigReaders readers, co_await find_config_readers(services, ctx, key));
    const Audience& audience = gray.audience;
    const bool is_one_instance = of_config.size() == 1 && audience.slots.empty() &&
                                 audience.members.size() + of_config.front()->unchosen_count <= 1;
    CO_TRYV(check_gray_coverage(address.environment, key,
                                {.reached = count_reached(readers.instances, of_config),
                                 .total = readers.instances.size(),
                                 .has_unknown_readers = readers.has_forgotten && !is_one_instance}));
  }
  co_return Result<>{};
}

}  // namespace cc::service
