#include "server/service/reads/taken_back.h"

#include <algorithm>

#include "model/changes/overlay.h"

namespace cc::service {

bool was_taken_back(const ServiceContext& services, const InstanceIdentity& instance, const Release& served,
                    Revision published_revision, Revision first, Revision last) {
  if (served.revision < first) return false;
  const auto counts = [&](const Release& release, Revision published) {
    if (release.revision < first || release.revision > last) return false;
    if (release.is_candidate) return release.change_number == 0;
    // After a stop, the reader gets the published release at a later revision than its own.
    return view::is_rollback(release) || (has_overlay_etag(release) && published < release.revision);
  };
  return counts(served, published_revision) ||
         std::ranges::any_of(
             services.view.find_replaced(served.address_text, instance),
             [&](const view::ReplacedRelease& skipped) { return counts(*skipped.served, skipped.published_revision); });
}

bool includes_rollback(const ServiceContext& services, const RequestContext& ctx, const FollowedConfigs& followed) {
  return std::ranges::any_of(followed.addresses, [&](const std::string& address) {
    const ReleasePtr served = services.view.find(address, ctx.instance);
    if (!served || served->revision <= followed.applied ||
        !ctx.caller->has_permission(Permission::read, served->address))
      return false;
    const Revision first = followed.is_applied_exact ? followed.applied + 1 : served->revision;
    return was_taken_back(services, ctx.instance, *served, services.view.find_packed(address)->revision(), first,
                          served->revision);
  });
}

}  // namespace cc::service
