#include "server/service/reads/placeholder_passwords.h"

#include <chrono>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/merge/decrypted_values.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/history/history_source.h"
#include "server/service/reads/property_sources.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// The starter asks right after its client has read, but a start can be slow in between.
constexpr std::chrono::minutes kMaxTimeSinceRead{10};
constexpr std::size_t kMaxReplacedReleases = 100, kMaxScannedConfigs = 2000;

// A config that was published or deleted after the instance read it.
struct ReplacedConfig {
  ConfigAddress address;
  Revision received = 0;
};

// A protocol no longer counts a deleted config among those that an instance follows.
std::vector<std::string> list_followed_or_deleted(const ServiceContext& services, const RequestContext& ctx,
                                                  const FollowedConfigs& group) {
  std::vector<std::string> addresses = group.addresses;
  for (std::string_view prefix : group.prefixes) {
    if (prefix.ends_with(kAnyExtension)) prefix.remove_suffix(kAnyExtension.size());
    for (const view::PackedReleasePtr& release : list_readable_configs(
             services.view, *ctx.caller, prefix, "", kMaxScannedConfigs, view::TombstonePolicy::include)) {
      if (release->is_deleted() && release->revision() > group.received) addresses.emplace_back(release->address());
    }
  }
  return addresses;
}

// Adds the releases that were replaced after both the received revision and `since`.
Result<> load_replaced_releases(const HistorySource& history, const ReplacedConfig& config, Timestamp since,
                                std::vector<ReleasePtr>& releases) {
  TRY(const auto page,
      history.local_queries().list_releases(config.address, {.limit = kMaxReplacedReleases, .cursor = {}}));
  for (std::size_t i = 1; i < page.items.size(); ++i) {
    const ReleaseInfo& successor = page.items[i - 1];
    if (successor.revision <= config.received || successor.published_at < since) break;
    if (page.items[i].deleted) continue;
    TRY(auto replaced, history.load_release(config.address, page.items[i].number));
    releases.push_back(std::move(replaced.value));
  }
  return {};
}

}  // namespace

Task<Result<std::set<std::string>>> reveal_passwords_with_placeholders(ServiceContext& services,
                                                                       const RequestContext& ctx,
                                                                       std::span<const FollowedConfigs> followed) {
  std::set<std::string> passwords;
  const auto add_passwords = [&](const ReleasePtr& release) {
    if (!release || !release->revealed_copy || !reveal_past_release(services, ctx, release, Recipient::program)) return;
    const EncryptedSourcePtr source = make_encrypted_source(*services.keyring, ctx, release);
    for (const auto& [token, value] : source->values)
      if (has_placeholder_or_expression(value)) passwords.insert(value);
  };
  const Timestamp since = services.clock.wall_time() - kMaxTimeSinceRead;
  std::vector<ReplacedConfig> replaced;
  for (const FollowedConfigs& group : followed) {
    if (group.received > services.view.revision())
      CO_TRYV(co_await await_client_revision(services, ctx.session, group.received));
    for (const std::string& address : list_followed_or_deleted(services, ctx, group)) {
      const ReleasePtr published = services.view.find(address);
      if (!published || !ctx.caller->has_permission(Permission::read, published->address) ||
          !can_reveal_secret(*ctx.caller, published->address))
        continue;
      const ReleasePtr served = view::select_release(published, ctx.instance);
      add_passwords(served);
      if (served && served->revision <= group.received) continue;
      // The history lacks the contents of a change in progress.
      for (const view::ReplacedRelease& earlier : services.view.find_replaced(address, ctx.instance))
        if (earlier.served->is_candidate) add_passwords(earlier.served);
      if (published->revision != 0 && served && served->is_candidate) add_passwords(published);
      if (published->revision > group.received && published->published_at >= since)
        replaced.push_back({published->address, group.received});
    }
  }
  if (replaced.empty()) co_return passwords;

  std::vector<ReleasePtr> releases;
  CO_TRYV(co_await run_on_worker(services, ctx, WorkKind::sql_query,
                                 [&, keyring = services.keyring](const Deadline& deadline) -> Result<> {
                                   const state::Queries queries = services.queries.with_deadline(deadline);
                                   const HistorySource history(*ctx.caller, queries, nullptr, keyring.get(), deadline);
                                   for (const ReplacedConfig& config : replaced)
                                     TRYV(load_replaced_releases(history, config, since, releases));
                                   return {};
                                 }));
  for (const ReleasePtr& release : releases)
    add_passwords(release);
  co_return passwords;
}

}  // namespace cc::service
