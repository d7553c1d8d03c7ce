#include "server/service/reads/taken_back.h"

#include <algorithm>
#include <utility>

#include "model/changes/overlay.h"
#include "server/service/history/history_source.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxSkippedReleases = 20;

bool is_read_with_md5(const RequestContext& ctx, const HistorySource& history, const SkippedReleases& skipped,
                      ReleaseNumber number) {
  const auto stored = history.load_release(skipped.address, number);
  if (!stored) return false;
  const Result<ReleasePtr> served = release_for_recipient(*ctx.caller, stored->value, Recipient::program);
  // The comparison with the client's checksum confirms a guess, so it counts as a reveal.
  return served && (!exposes_secret(*served) || authorize_secret_reveal(ctx, (*served)->address_text, number)) &&
         (*served)->md5 == skipped.applied_md5;
}

bool has_skipped_rollback(const RequestContext& ctx, const HistorySource& history, const SkippedReleases& skipped) {
  const auto page =
      history.local_queries().list_releases(skipped.address, {.limit = kMaxSkippedReleases, .cursor = {}});
  if (!page) return false;
  bool has_rollback = false;
  for (const ReleaseInfo& release : page->items) {
    if (release.revision > skipped.last || release.deleted) continue;
    if (release.revision < skipped.first ||
        (!skipped.applied_md5.empty() && is_read_with_md5(ctx, history, skipped, release.number)))
      return has_rollback;
    has_rollback = has_rollback || view::is_rollback(release);
  }
  // A content that no release has is that of a change in progress, which does not tell what its reader has skipped.
  return has_rollback && skipped.applied_md5.empty();
}

}  // namespace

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

Task<bool> has_rollback_in_history(ServiceContext& services, const RequestContext& ctx,
                                   std::vector<SkippedReleases> skipped) {
  if (skipped.empty()) co_return false;
  const Result<bool> found = co_await run_on_worker(
      services, ctx, WorkKind::sql_query, [&, keyring = services.keyring](const Deadline& deadline) -> Result<bool> {
        const state::Queries queries = services.queries.with_deadline(deadline);
        const HistorySource history(*ctx.caller, queries, nullptr, keyring.get(), deadline);
        return std::ranges::any_of(
            skipped, [&](const SkippedReleases& releases) { return has_skipped_rollback(ctx, history, releases); });
      });
  co_return found.value_or(false);
}

Task<bool> includes_rollback(ServiceContext& services, const RequestContext& ctx,
                             std::span<const FollowedConfigs> followed) {
  std::vector<SkippedReleases> skipped;
  for (const FollowedConfigs& group : followed) {
    for (const std::string& address : group.addresses) {
      const ReleasePtr served = services.view.find(address, ctx.instance);
      if (!served || served->revision <= group.applied ||
          !ctx.caller->has_permission(Permission::read, served->address))
        continue;
      // A stop leaves the content as it was, so a version that names a content cannot tell whether it was seen.
      const Revision first = group.is_applied_exact ? group.applied + 1 : served->revision;
      if (was_taken_back(services, ctx.instance, *served, services.view.find_packed(address)->revision(), first,
                         served->revision))
        co_return true;
      if (group.applied != 0 || !group.applied_md5.empty())
        skipped.push_back({served->address, group.applied + 1, served->revision, group.applied_md5});
    }
  }
  co_return co_await has_rollback_in_history(services, ctx, std::move(skipped));
}

}  // namespace cc::service
