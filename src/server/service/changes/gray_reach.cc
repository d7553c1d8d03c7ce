#include "server/service/changes/gray_reach.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>

#include "model/changes/audience.h"
#include "model/changes/policy.h"
#include "model/changes/steps.h"
#include "server/service/instances/instance_queries.h"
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

}  // namespace

Task<Result<>> check_gray_reach(ServiceContext& services, const RequestContext& ctx, Change change, std::uint32_t share,
                                std::vector<Change> others) {
  if (is_judged_by_its_steps(change)) co_return Result<>{};
  // A gray release that waits for a rollout will start without another request.
  std::erase_if(others, [&](const Change& other) {
    const bool will_start = other.is_pending() && other.steps;
    return other.number == change.number || !other.overlaps(change) || !(is_in_progress(other.state) || will_start);
  });
  std::vector<Change> changes = std::move(others);
  std::vector<std::size_t> unchosen;
  unchosen.reserve(changes.size() + 1);
  for (const Change& other : changes)
    unchosen.push_back(count_unchosen(other, other.audience.share()));
  unchosen.push_back(count_unchosen(change, share));
  changes.push_back(std::move(change));
  allocate_final_slots(changes, share);

  std::vector<GrayReach> reaches;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const Change& each = changes[i];
    // A gray release keeps its instances while it takes the required steps.
    if (each.pinned_audience) reaches.push_back({.change = &each, .audience = AudienceMatcher(*each.pinned_audience)});
    if (each.is_rollout()) continue;
    // The policy also limits the first step of a single gray release.
    const bool is_plain =
        !each.audience.has_selector() && each.audience.members.empty() && (unchosen[i] == 0 || changes.size() == 1);
    reaches.push_back({.change = &each,
                       .audience = AudienceMatcher(each.audience),
                       .unchosen_count = unchosen[i],
                       .is_plain_percentage = is_plain});
  }

  for (const Edit& edit : changes.back().edits) {
    const ConfigAddress& address = edit.address;
    if (!services.user_directory->requires_steps(address.environment, address.application, address.name)) continue;
    std::vector<const GrayReach*> of_config;
    for (const GrayReach& reach : reaches) {
      if (reach.change->find_edit(address) != nullptr) of_config.push_back(&reach);
    }
    if (std::ranges::all_of(of_config, &GrayReach::is_plain_percentage)) continue;
    const std::string key = address.to_string();
    CO_TRY(const ConfigReaders readers, co_await find_config_readers(services, ctx, key));
    const Audience& audience = changes.back().audience;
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
