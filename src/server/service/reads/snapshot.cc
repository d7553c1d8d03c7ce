#include "server/service/reads/snapshot.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/keys/nested_keys.h"
#include "model/changes/overlay.h"
#include "server/service/configs/errors.h"
#include "server/service/reads/taken_back.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxSnapshotReleases =
    4 * kMaxMergedConfigs;  // with shared and imported ones; limits the size of a cursor

Result<PropertySourcesRequest> build_sources_request(const contract::ConfigSnapshotRequest& request,
                                                     ServiceContext& services, const RequestContext& ctx,
                                                     ConfigNameList& inventory) {
  PropertySourcesRequest sources_request{
      .environment = request.environment, .applications = {request.application}, .cluster = request.cluster};
  if (!request.profiles.empty()) sources_request.profiles = request.profiles;
  if (request.configs.empty()) {
    inventory = list_available_config_names(services, ctx, sources_request);
    TRYV(select_all_configs(inventory, sources_request));
  } else {
    sources_request.named_configs = {.names = request.configs, .is_explicit = true};
  }
  return sources_request;
}

// A mistyped name must not look like an application whose values are all defaults.
Result<> check_snapshot_exists(const contract::ConfigSnapshotRequest& request, const ConfigNameList& inventory,
                               const ResolvedPropertySources& selected) {
  const std::string scope = request.environment + "/" + request.application;
  if (request.configs.empty() && inventory.names.empty()) return fail(errors::SnapshotWithoutConfigs{.scope = scope});
  for (const std::string& name : request.configs) {
    const auto has_name = [&](const ReleasePtr& release) { return release->address.name == name; };
    if (std::ranges::none_of(selected.releases, has_name))
      return fail(errors::SnapshotMissingConfig{.scope = scope, .name = name});
  }
  return {};
}

constexpr std::size_t kReleaseHashSize = 10;  // hexadecimal digits

std::string release_cursor_hash(const Release& release) {
  return sha256_hex(fmt::format("{}\n{} {} {}", release.address_text, release.revision, content_id(release),
                                release.is_revealed))
      .substr(0, kReleaseHashSize);
}

std::set<std::string> parse_release_hashes(const ServiceContext& services, std::string_view cursor) {
  const std::string encoded = parse_snapshot_cursor(services, cursor).value_or(SnapshotCursor{}).release_hashes;
  std::set<std::string> hashes;
  for (std::size_t offset = 0; offset < encoded.size() && hashes.size() < kMaxSnapshotReleases;
       offset += kReleaseHashSize)
    hashes.insert(encoded.substr(offset, kReleaseHashSize));
  return hashes;
}

// Returns the published deletions between the snapshot that the program runs and the one that it refuses, if the latter
// has nothing new.
std::vector<contract::ReportedConfig> find_refused_deletions(const ServiceContext& services, const RequestContext& ctx,
                                                             const contract::ConfigSnapshotRequest& request) {
  std::vector<contract::ReportedConfig> deletions;
  if (request.refusal_reason.empty()) return deletions;
  const auto applied = parse_snapshot_cursor(services, request.applied_cursor),
             refused = parse_snapshot_cursor(services, request.after_cursor);
  if (!applied || !refused ||
      !std::ranges::includes(parse_release_hashes(services, request.applied_cursor),
                             parse_release_hashes(services, request.after_cursor)))
    return deletions;
  for (const std::string_view cluster : std::set<std::string_view>{request.cluster, "default"}) {
    const std::string prefix = fmt::format("{}/{}/{}/", request.environment, request.application, cluster);
    for (const auto& config :
         services.view.list_by_prefix(prefix, "", kMaxSnapshotReleases, view::TombstonePolicy::include)) {
      const Revision revision = view::effective_revision(*config, ctx.instance);
      if (view::is_deleted_for(*config, ctx.instance) && revision > applied->revision && revision <= refused->revision)
        deletions.push_back({.address = std::string(config->address()), .revision = revision});
    }
  }
  return deletions;
}

// See ConfigSnapshot::releases.
std::vector<ReleasePtr> list_snapshot_releases(const InstanceIdentity& instance, const PropertySourcesRequest& request,
                                               ConfigNameList inventory, const ResolvedPropertySources& selected) {
  std::vector<ReleasePtr> releases = selected.releases;
  const auto add_deletion = [&](const ReleasePtr& release) {
    if (releases.size() < kMaxSnapshotReleases &&
        std::ranges::find(releases, release->address_text, &Release::address_text) == releases.end())
      releases.push_back(release);
  };
  for (const view::PackedReleasePtr& searched : selected.searched_releases) {
    const ReleasePtr served = searched->overlay() ? view::select_release(searched->unpack(), instance) : nullptr;
    if (withdraws_keys(*searched, served)) add_deletion(served);
  }
  if (inventory.deletions.empty()) return releases;
  // The search does not include the deleted ones among the configs that are merged only because they exist.
  for (const ReleasePtr& deletion : inventory.deletions)
    inventory.names.push_back(deletion->address.name);
  const MergeOrder order = order_configs({.names = inventory.names,
                                          .environment = request.environment,
                                          .profiles = request.profiles,
                                          .declaration = selected.declaration ? &*selected.declaration : nullptr});
  for (const ReleasePtr& deletion : inventory.deletions) {
    if (order.contains(deletion->address.name)) add_deletion(deletion);
  }
  return releases;
}

SnapshotCursor make_snapshot_cursor(const InstanceIdentity& instance, const ResolvedPropertySources& selected,
                                    const std::vector<ReleasePtr>& releases, Revision changed,
                                    std::string timeline_id) {
  SnapshotCursor cursor{.revision = changed, .timeline_id = std::move(timeline_id)};
  for (const view::PackedReleasePtr& release : selected.searched_releases)
    cursor.revision = std::max(cursor.revision, view::effective_revision(*release, instance));
  for (const ReleasePtr& release : releases)
    cursor.release_hashes += release_cursor_hash(*release);
  return cursor;
}

}  // namespace

std::string SnapshotCursor::to_string() const {
  return fmt::format("{}.{}.{}", revision, release_hashes, timeline_id);
}

std::optional<SnapshotCursor> parse_snapshot_cursor(const ServiceContext& services, std::string_view text) {
  const std::size_t first = text.find('.'), second = text.find('.', first + 1);
  if (second == std::string_view::npos || text.substr(second + 1) != services.timeline_id) return std::nullopt;
  const auto revision = parse_uint(text.substr(0, first), "cursor");
  if (!revision || *revision > services.view.revision()) return std::nullopt;
  return SnapshotCursor{*revision, std::string(text.substr(first + 1, second - first - 1)), services.timeline_id};
}

PropertySourcesRequest make_property_sources_request(ServiceContext& services, const RequestContext& ctx,
                                                     const contract::ConfigSnapshotRequest& request) {
  ConfigNameList inventory;
  return build_sources_request(request, services, ctx, inventory).value_or(PropertySourcesRequest());
}

Task<Result<ConfigSnapshot>> take_config_snapshot(ServiceContext& services, const RequestContext& ctx,
                                                  const contract::ConfigSnapshotRequest& request) {
  CO_TRYV(validate_name(request.cluster, "cluster"));
  ConfigNameList inventory;
  CO_TRY(const PropertySourcesRequest sources_request, build_sources_request(request, services, ctx, inventory));
  CO_TRYV(authorize_property_sources(services, ctx, sources_request));
  const Revision view_revision = services.view.revision();
  std::string timeline_id = services.timeline_id;
  // The view can change from here on, and must not be read again.
  CO_TRY(ResolvedPropertySourcesPtr selected, co_await resolve_property_sources(services, ctx, sources_request));
  if (selected->releases.size() > kMaxSnapshotReleases)
    co_return fail(errors::SnapshotTooManyConfigs{.limit = kMaxMergedConfigs});
  CO_TRYV(check_snapshot_exists(request, inventory, *selected));
  const Revision changed = inventory.latest_revision;
  std::vector<ReleasePtr> releases =
      list_snapshot_releases(ctx.instance, sources_request, std::move(inventory), *selected);
  SnapshotCursor cursor = make_snapshot_cursor(ctx.instance, *selected, releases, changed, std::move(timeline_id));
  co_return ConfigSnapshot{.property_sources = std::move(selected),
                           .releases = std::move(releases),
                           .cursor = std::move(cursor),
                           .view_revision = view_revision};
}

Task<bool> includes_rollback(ServiceContext& services, const RequestContext& ctx, const ConfigSnapshot& snapshot,
                             std::string_view applied_cursor) {
  const auto applied = parse_snapshot_cursor(services, applied_cursor);
  const Revision last = snapshot.cursor.revision, first = applied ? std::min(applied->revision + 1, last) : last;
  const auto& searched = snapshot.property_sources->searched_releases;
  std::vector<SkippedReleases> unseen;
  for (const ReleasePtr& release : snapshot.releases) {
    if (release->revision < first) continue;
    const auto published = std::ranges::find(searched, release->address_text, &view::PackedRelease::address);
    if (was_taken_back(services, ctx.instance, *release,
                       published == searched.end() ? release->revision : (*published)->revision(), first, last))
      co_return true;
    // Only a reader that was behind when the node started costs a query.
    if (applied && release->revision <= services.view.loaded_revision())
      unseen.push_back({.address = release->address, .first = first, .last = last});
  }
  co_return !unseen.empty() && co_await has_rollback_in_history(services, ctx, std::move(unseen));
}

Result<std::string> render_snapshot_json(const RequestContext& ctx, const ConfigSnapshot& snapshot,
                                         bool expand_placeholders, bool is_rollback) {
  const PropertySources& sources = snapshot.property_sources->sources;
  FlatKeyValues written, resolved;
  KeyNames secret_placeholders;
  if (expand_placeholders) {
    TRY(MergedKeys keys, merge_property_sources(ctx, sources));
    TRY(resolved, resolve_placeholders(keys.with_literals_escaped()));
    secret_placeholders = find_values_with_secret_placeholders(keys);
    written = std::move(keys.keys);
  }
  TRY(SnapshotValues merged,
      render_snapshot_values(to_merge_inputs(ctx, sources), written, resolved, reveal_encrypted_values(ctx, sources),
                             std::move(secret_placeholders)));
  contract::ConfigSnapshotResponse body{
      .cursor = snapshot.cursor.to_string(),
      .revision = snapshot.cursor.revision,
      .secret = has_secrets(sources),
      .is_in_progress =
          std::ranges::any_of(snapshot.releases, [](const ReleasePtr& release) { return release->is_candidate; }),
      .is_rollback = is_rollback,
      .secret_pointers = std::move(merged.secrets),
      .decrypted = boost::json::value_from(merged.decrypted).as_object()};
  for (const PropertySource& source : sources)
    body.sources.push_back(source.name);
  // The values are inserted as text: parsing would round large numbers.
  std::string text = boost::json::serialize(contract::to_json(body));
  constexpr std::string_view kEmptyMembers = R"("values":{},"literals":{},"formats":{}})";
  CHECK(text.ends_with(kEmptyMembers));
  text.resize(text.size() - kEmptyMembers.size());
  return fmt::format(R"({}"values":{},"literals":{},"formats":{}}})", text, merged.values, merged.literals,
                     merged.formats);
}

std::vector<std::string> snapshot_addresses(const ConfigSnapshot& snapshot) {
  std::vector<std::string> addresses;
  addresses.reserve(snapshot.releases.size());
  for (const ReleasePtr& release : snapshot.releases)
    addresses.push_back(release->address_text);
  return addresses;
}

std::vector<view::WatchKey> snapshot_watch_keys(const ServiceContext& services, const RequestContext& ctx,
                                                const contract::ConfigSnapshotRequest& request,
                                                const ConfigSnapshot& snapshot) {
  std::vector<view::WatchKey> watch_keys;
  for (const std::string_view application :
       {std::string_view(request.application), readable_shared_application(services, ctx, request.environment)}) {
    if (application.empty()) continue;
    watch_keys.push_back({.address = fmt::format("{}/{}/", request.environment, application),
                          .is_prefix = true,
                          .after_revision = snapshot.view_revision});
  }
  return watch_keys;
}

void track_future_configs(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                          const contract::ConfigSnapshotRequest& request, const ConfigSnapshot& snapshot,
                          InstanceWaitGuard& wait) {
  for (const contract::ReportedConfig& deletion : find_refused_deletions(services, ctx, request))
    wait.track(services, requester, deletion.address, {.known_revision = snapshot.view_revision});
  for (const std::string& directory : snapshot.property_sources->directories)
    wait.track_prefix(services, requester, directory, snapshot.property_sources->selection);
}

void record_snapshot_failure(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                             const contract::ConfigSnapshotRequest& request, const Error& error) {
  if (!error.is<errors::SnapshotMissingConfig>()) return;
  std::vector<ReleasePtr> deletions;
  contract::InstanceReport report{.state = ReportedApplyState::refused, .reason = error.message};
  for (const std::string& name : request.configs) {
    for (const std::string_view cluster : std::set<std::string_view>{request.cluster, "default"}) {
      const std::string address = fmt::format("{}/{}/{}/{}", request.environment, request.application, cluster, name);
      const ReleasePtr release = services.view.find(address, ctx.instance);
      if (!release || !withdraws_keys(*services.view.find_packed(address), release)) continue;
      report.configs.push_back({.address = release->address_text, .revision = release->revision});
      deletions.push_back(release);
    }
  }
  if (deletions.empty()) return;
  record_instance_reads(services, requester, deletions, false);
  static_cast<void>(record_instance_report(services, ctx, requester, report));
}

Result<> record_snapshot_apply_report(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                                      const contract::ConfigSnapshotRequest& request, const ConfigSnapshot& snapshot) {
  const std::set<std::string> in_use = parse_release_hashes(services, request.applied_cursor);
  const std::set<std::string> received = parse_release_hashes(
      services, request.refusal_reason.empty() && !request.is_applying ? "" : request.after_cursor);
  if (in_use.empty() && received.empty() && request.refusal_reason.empty()) return {};
  const std::vector<ReleasePtr>& releases = snapshot.releases;
  const auto is_own = [&](const ReleasePtr& release) { return release->address.application == request.application; };
  // A program that refuses a snapshot with no new release must be missing a deleted config. If that is not one of its
  // own, report it on its remaining ones.
  std::vector<contract::ReportedConfig> deletions = find_refused_deletions(services, ctx, request);
  const bool misses_config = deletions.empty() && !request.refusal_reason.empty() && !received.empty() &&
                             std::ranges::includes(in_use, received);
  // A program that is stuck at a config of its own says nothing about a shared config that changes later.
  Revision stuck_since = std::numeric_limits<Revision>::max();
  for (const ReleasePtr& release : releases) {
    const std::string hash = release_cursor_hash(*release);
    if (!in_use.empty() && is_own(release) && received.contains(hash) && !in_use.contains(hash))
      stuck_since = std::min(stuck_since, release->revision);
  }
  contract::InstanceReport applied{
      .state = ReportedApplyState::applied, .restart_keys = request.restart_keys, .unused_keys = request.unused_keys},
      pending{.state = request.refusal_reason.empty() ? ReportedApplyState::applying : ReportedApplyState::refused,
              .reason = request.refusal_reason,
              .configs = std::move(deletions)};
  pending.is_redacted = request.is_redacted;
  for (const ReleasePtr& release : releases) {
    const std::string hash = release_cursor_hash(*release);
    const contract::ReportedConfig config{.address = release->address_text, .revision = release->revision};
    if (in_use.contains(hash) && !(misses_config && is_own(release))) {
      applied.configs.push_back(config);
    } else if (received.contains(hash) && (is_own(release) || release->revision <= stuck_since)) {
      pending.configs.push_back(config);
    }
  }
  for (const contract::InstanceReport* report : {&applied, &pending})
    if (!report->configs.empty()) TRYV(record_instance_report(services, ctx, requester, *report));
  return {};
}

}  // namespace cc::service
