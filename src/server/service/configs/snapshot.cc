#include "server/service/configs/snapshot.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/service/configs/errors.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxReleasesOfSnapshot = 400;  // with shared and imported ones; limits the size of a cursor

SourcesRequest sources_with(const contract::SnapshotRequest& wanted, Context& context, const Call& call,
                            OwnConfigs& own) {
  SourcesRequest request{
      .environment = wanted.environment, .applications = {wanted.application}, .cluster = wanted.cluster};
  if (!wanted.profiles.empty()) request.profiles = wanted.profiles;
  if (wanted.configs.empty()) {
    own = own_configs(context, call, request);
    request.names = names_of_all(own, request);
  } else {
    request.configs.clear();
    request.names = wanted.configs;
  }
  return request;
}

// A mistyped name must not look like an application whose values are all defaults.
Result<> check_snapshot_exists(const Context& context, const Call& call, const contract::SnapshotRequest& wanted,
                               const OwnConfigs& own, const SelectedSources& selected) {
  const std::string place = wanted.environment + "/" + wanted.application;
  if (wanted.configs.empty() && own.names.empty()) return fail(errors::SnapshotWithoutConfigs{.place = place});
  for (const std::string& name : wanted.configs) {
    const auto has_keys = [&](const ConfigPlace& each) {
      const ReleasePtr release = parts_of(each.key).name == name ? context.view.find(each.key, call.instance) : nullptr;
      return release && !release->deleted && has_flat_keys(release->format);
    };
    if (std::ranges::none_of(selected.configs, has_keys))
      return fail(errors::SnapshotLacksConfig{.place = place, .name = name});
  }
  return {};
}

constexpr std::size_t kReleaseHashSize = 10;  // hexadecimal digits

std::string hash_in_cursor(const Release& release) {
  return sha256_hex(
             fmt::format("{}\n{} {} {}", release.key_text, release.revision, release.gray_name, release.shows_values))
      .substr(0, kReleaseHashSize);
}

std::set<std::string> releases_in_cursor(const Context& context, std::string_view cursor) {
  const std::string all = known_cursor(context, cursor).value_or(SnapshotCursor{}).releases;
  std::set<std::string> hashes;
  for (std::size_t at = 0; at < all.size() && hashes.size() < kMaxReleasesOfSnapshot; at += kReleaseHashSize)
    hashes.insert(all.substr(at, kReleaseHashSize));
  return hashes;
}

SnapshotCursor cursor_of_snapshot(const Context& context, const Call& call, const SelectedSources& selected,
                                  Revision changed) {
  SnapshotCursor cursor{.revision = changed, .timeline = context.timeline};
  for (const ConfigPlace& place : selected.configs) {
    if (const view::PackedRelease* const release = context.view.look_up(place.key))
      cursor.revision = std::max(cursor.revision, view::revision_for(*release, call.instance));
  }
  for (const ReleasePtr& release : selected.releases)
    cursor.releases += hash_in_cursor(*release);
  return cursor;
}

}  // namespace

std::string SnapshotCursor::text() const {
  return fmt::format("{}.{}.{}", revision, releases, timeline);
}

std::optional<SnapshotCursor> known_cursor(const Context& context, std::string_view text) {
  const std::size_t first = text.find('.'), second = text.find('.', first + 1);
  if (second == std::string_view::npos || text.substr(second + 1) != context.timeline) return std::nullopt;
  const auto revision = parse_uint(text.substr(0, first), "cursor");
  if (!revision || *revision > context.view.revision()) return std::nullopt;
  return SnapshotCursor{*revision, std::string(text.substr(first + 1, second - first - 1)), context.timeline};
}

SourcesRequest sources_of_snapshot(Context& context, const Call& call, const contract::SnapshotRequest& wanted) {
  OwnConfigs own;
  return sources_with(wanted, context, call, own);
}

Task<Result<Snapshot>> take_snapshot(Context& context, const Call& call, const contract::SnapshotRequest& wanted) {
  constexpr std::size_t kMaxConfigs = 100;
  CO_TRYV(check_name(wanted.cluster, "cluster", context.limits.name));
  // Parsing can take a worker. If a config changes meanwhile, the sources may be of two revisions.
  while (context.clock.now() < call.deadline) {
    OwnConfigs own;
    const SourcesRequest request = sources_with(wanted, context, call, own);
    if (!own.is_complete || (wanted.configs.empty() && request.names.size() > kMaxConfigs))
      co_return fail(errors::SnapshotTooManyConfigs{.limit = kMaxConfigs});
    CO_TRYV(authorize_sources(context, call, request));
    const std::uint64_t changes = changes_of_sources(context, call, request);
    CO_TRY(SelectedSourcesPtr selected, co_await find_sources(context, call, request));
    if (changes != changes_of_sources(context, call, request)) continue;
    if (selected->releases.size() > kMaxReleasesOfSnapshot)
      co_return fail(errors::SnapshotTooManyConfigs{.limit = kMaxConfigs});
    CO_TRYV(check_snapshot_exists(context, call, wanted, own, *selected));
    SnapshotCursor cursor = cursor_of_snapshot(context, call, *selected, own.changed);
    co_return Snapshot{
        .selected = std::move(selected), .cursor = std::move(cursor), .taken_at = context.view.revision()};
  }
  co_return fail(errors::SourceSelectionTimeout{});
}

Result<std::string> snapshot_json(const Call& call, const Snapshot& snapshot, bool resolves) {
  const PropertySources& sources = snapshot.selected->sources;
  FlatKeys written, resolved;
  if (resolves) {
    written = merged_keys(sources);
    TRY(resolved, resolved_keys(sources, written));
  }
  TRY(std::string values, merged_document(document_texts(call, sources), Format::json, written, resolved));
  values.pop_back();  // the end of the line
  if (!values.starts_with('{')) values = values == "null" ? "{}" : fmt::format(R"({{"document":{}}})", values);
  contract::Snapshot body{
      .cursor = snapshot.cursor.text(), .revision = snapshot.cursor.revision, .secret = has_secrets(sources)};
  for (const PropertySource& source : sources)
    body.sources.push_back(source.name);
  // The values are inserted as text: parsing would round large numbers.
  std::string text = boost::json::serialize(contract::to_json(body));
  CHECK(text.ends_with("{}}"));
  return text.replace(text.size() - 3, 2, values);
}

std::vector<std::string> configs_of_snapshot(const Snapshot& snapshot) {
  std::vector<std::string> keys;
  for (const ReleasePtr& release : snapshot.selected->releases)
    keys.push_back(release->key_text);
  return keys;
}

std::vector<view::Interest> interests_of_snapshot(const Context& context, const Call& call,
                                                  const contract::SnapshotRequest& wanted, const Snapshot& snapshot) {
  std::vector<view::Interest> interests;
  for (const std::string_view application :
       {std::string_view(wanted.application), readable_shared_application(context, call, wanted.environment)}) {
    if (application.empty()) continue;
    interests.push_back(
        {.text = fmt::format("{}/{}/", wanted.environment, application), .prefix = true, .after = snapshot.taken_at});
  }
  return interests;
}

Result<> report_snapshot(Context& context, const Call& call, const Requester& requester,
                         const contract::SnapshotRequest& wanted, const Snapshot& snapshot) {
  const std::set<std::string> in_use = releases_in_cursor(context, wanted.applied);
  const std::set<std::string> received = releases_in_cursor(context, wanted.refusal.empty() ? "" : wanted.after);
  const std::vector<ReleasePtr>& releases = snapshot.selected->releases;
  const auto is_own = [&](const ReleasePtr& release) { return release->key.application == wanted.application; };
  // A program that refuses a snapshot without any new release misses a deleted config. Its own others show that.
  const bool misses_config = !received.empty() && std::ranges::includes(in_use, received);
  // A program that is stuck at a config of its own says nothing about a shared config that changes later.
  Revision stuck_since = std::numeric_limits<Revision>::max();
  for (const ReleasePtr& release : releases) {
    const std::string hash = hash_in_cursor(*release);
    if (!in_use.empty() && is_own(release) && received.contains(hash) && !in_use.contains(hash))
      stuck_since = std::min(stuck_since, release->revision);
  }
  contract::InstanceReport applied{.state = Report::applied},
      refused{.state = Report::refused, .reason = wanted.refusal};
  for (const ReleasePtr& release : releases) {
    const std::string hash = hash_in_cursor(*release);
    const contract::ReportedConfig config{.key = release->key_text, .revision = release->revision};
    if (in_use.contains(hash) && !(misses_config && is_own(release))) {
      applied.configs.push_back(config);
    } else if (received.contains(hash) && (is_own(release) || release->revision <= stuck_since)) {
      refused.configs.push_back(config);
    }
  }
  for (const contract::InstanceReport* report : {&applied, &refused})
    if (!report->configs.empty()) TRYV(report_instance(context, call, requester, *report));
  return {};
}

}  // namespace cc::service
