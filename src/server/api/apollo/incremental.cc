#include "server/api/apollo/incremental.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/keys/flat_keys.h"
#include "server/service/reads/delta_base.h"
#include "server/service/reads/property_sources.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api::apollo {
namespace {

constexpr std::size_t kFingerprintDigits = 16;
constexpr std::size_t kMaxReleaseKeyLength = 128;

// The application's own release, then the shared one, as far as they exist.
std::vector<ReleasePtr> existing_releases(const NamespaceReleases& found) {
  std::vector<ReleasePtr> releases{found.application_release, found.shared_release};
  std::erase(releases, nullptr);
  return releases;
}

std::string content_fingerprint(const Release& release) {
  return sha256_hex(fmt::format("{}\n{}\n{}", release.address_text, to_string(release.format), release.sha256))
      .substr(0, kFingerprintDigits);
}

// One part of the client's release key, if it is a release of one of the configs that the client gets now.
struct BaseCandidate {
  std::size_t part = 0;
  std::string_view fingerprint;
  service::DeltaBaseQuery query;
  ReleasePtr in_view = nullptr;
};

// Empty if the key is malformed. The result refers to `parts`.
std::vector<BaseCandidate> base_candidates(const std::vector<std::string_view>& parts,
                                           const std::vector<ReleasePtr>& served_releases) {
  if (parts.size() > served_releases.size()) return {};
  std::vector<BaseCandidate> candidates;
  for (std::size_t part = 0; part < parts.size(); ++part) {
    const auto fields = split(parts[part], '-');
    if (fields.size() != 3 || !fields[1].starts_with('v')) return {};
    const auto version = parse_uint(fields[1].substr(1), "version");
    if (!version) return {};
    const auto matches = [fingerprint = fields[2]](const Release& base) {
      return content_fingerprint(base) == fingerprint;
    };
    // A single part can be of either config: the other one has been published since.
    for (std::size_t config = part; config <= part + served_releases.size() - parts.size(); ++config)
      candidates.push_back({.part = part,
                            .fingerprint = fields[2],
                            .query = {.address = served_releases[config]->address,
                                      .release_number = *version,
                                      .matches_client_content = matches}});
  }
  return candidates;
}

// Looks in the view. A part that is found there has no other candidate in the result.
std::vector<BaseCandidate> resolve_bases_in_view(const service::ServiceContext& services,
                                                 const InstanceIdentity& instance,
                                                 std::vector<BaseCandidate> candidates) {
  std::set<std::size_t> found;
  for (BaseCandidate& candidate : candidates) {
    candidate.in_view = service::find_delta_base_in_view(services, instance, candidate.query);
    if (candidate.in_view) found.insert(candidate.part);
  }
  std::erase_if(candidates,
                [&](const BaseCandidate& candidate) { return !candidate.in_view && found.contains(candidate.part); });
  return candidates;
}

// Contains nothing that a client could vary without losing its base, because each cache miss costs a comparison.
service::ResponseCacheKey make_comparison_key(const std::vector<BaseCandidate>& candidates,
                                              const NamespaceReleases& served_releases) {
  service::ResponseCacheKey key("apollo comparison");
  key.add_release(served_releases.application_release.get()).add_release(served_releases.shared_release.get());
  // A base in the view can be the edit of a change, which other instances must not find.
  for (const BaseCandidate& candidate : candidates)
    key.add_parameter(std::to_string(candidate.part))
        .add_parameter(candidate.fingerprint)
        .add_parameter(candidate.in_view ? "" : std::to_string(candidate.query.release_number));
  return key;
}

// The release of each part; null where none is found. Blocks.
std::vector<ReleasePtr> find_bases(const service::SharedDependencies& node,
                                   const std::vector<BaseCandidate>& candidates) {
  std::vector<ReleasePtr> bases(candidates.back().part + 1);
  for (const BaseCandidate& candidate : candidates) {
    if (!bases[candidate.part])
      bases[candidate.part] =
          candidate.in_view ? candidate.in_view : service::find_delta_base_in_history(node, candidate.query);
  }
  return bases;
}

// The keys that a client has with these releases. The first release has priority.
Result<FlatKeyValues> merge_namespace_keys(const std::vector<ReleasePtr>& releases) {
  FlatKeyValues keys;
  for (const ReleasePtr& release : std::views::reverse(releases)) {
    TRY(const FlatDocuments documents, flatten_config(release->format, service::content_unless_secret(*release)));
    merge_documents_into(keys, documents, service::kDefaultSpringProfiles, Spelling::spring);
  }
  return keys;
}

boost::json::array configuration_changes(const FlatKeyValues& before, const FlatKeyValues& after) {
  constexpr std::string_view kType = "configurationChangeType";
  std::unordered_map<std::string_view, std::string_view> remaining;
  for (const FlatKeyValue& entry : before)
    remaining.emplace(entry.key, entry.value);
  boost::json::array changes;
  for (const FlatKeyValue& entry : after) {
    const auto old = remaining.extract(entry.key);
    if (old && old.mapped() == entry.value) continue;
    changes.push_back({{"key", entry.key}, {"newValue", entry.value}, {kType, old ? "MODIFIED" : "ADDED"}});
  }
  for (const FlatKeyValue& entry : before) {
    if (remaining.contains(entry.key)) changes.push_back({{"key", entry.key}, {kType, "DELETED"}});
  }
  return changes;
}

// Returns the changes as JSON, or "" if a delta is not worthwhile.
Result<service::CachedResponse> compare_namespaces(const std::vector<ReleasePtr>& bases,
                                                   const std::vector<ReleasePtr>& served_releases) {
  TRY(const FlatKeyValues before, merge_namespace_keys(bases));
  TRY(const FlatKeyValues after, merge_namespace_keys(served_releases));
  std::string changes = boost::json::serialize(configuration_changes(before, after));
  std::size_t total_bytes = 0;
  for (const FlatKeyValue& entry : after)
    total_bytes += entry.key.size() + entry.value.size();
  if (!service::is_delta_worthwhile(changes.size(), total_bytes)) return service::CachedResponse{};
  return service::CachedResponse{.bytes = std::move(changes)};
}

}  // namespace

std::string make_incremental_release_key(const NamespaceReleases& served_releases) {
  std::string key;
  for (const ReleasePtr& release : existing_releases(served_releases)) {
    // A hash of a secret would be in the logs of proxies.
    if (release->is_secret || release->is_revealed)
      return make_release_key(served_releases.application_release, served_releases.shared_release);
    key += fmt::format("{}r{}-v{}-{}", key.empty() ? "" : "+", release->revision, release->number,
                       content_fingerprint(*release));
  }
  return key;
}

Task<std::optional<CachedBodySpec>> build_incremental_body(service::ServiceContext& services,
                                                           const service::RequestContext& ctx,
                                                           const NamespaceReleases& served_releases,
                                                           std::string_view client_release_key,
                                                           const std::string& common_json_members) {
  const std::vector<ReleasePtr> releases = existing_releases(served_releases);
  std::size_t size = 0;
  for (const ReleasePtr& release : releases) {
    if (!service::can_send_as_delta(services, *release)) co_return std::nullopt;
    size += release->content.size();
  }
  if (size < service::kMinDeltaContentBytes || client_release_key.size() > kMaxReleaseKeyLength) co_return std::nullopt;
  const std::vector<BaseCandidate> candidates =
      resolve_bases_in_view(services, ctx.instance, base_candidates(split(client_release_key, '+'), releases));
  if (candidates.empty()) co_return std::nullopt;

  const service::ResponseCacheKey key = make_comparison_key(candidates, served_releases);
  const service::ResponseBuilder build = [&]() -> Result<service::CachedResponse> {
    const std::vector<ReleasePtr> bases = find_bases(services, candidates);
    if (std::ranges::any_of(bases, std::logical_not())) return service::CachedResponse{};
    return compare_namespaces(bases, releases);
  };
  const auto cached = co_await service::get_or_build_response(services, ctx.quota_owner(), key,
                                                              service::kLargeResponseThresholdBytes, build);
  if (!cached || (*cached)->bytes.empty()) co_return std::nullopt;

  CachedBodySpec body{.cache_key = service::ResponseCacheKey("apollo changes"),
                      .quota_owner = ctx.quota_owner(),
                      .estimated_bytes = (*cached)->bytes.size(),
                      .build_body = [common_json_members, changes = *cached] {
                        return fmt::format(R"({{{},"configSyncType":"IncrementalSync","configurationChanges":{}}})",
                                           common_json_members, changes->bytes);
                      }};
  body.cache_key.add_parameter(common_json_members).append_key(key);
  co_return body;
}

}  // namespace cc::api::apollo
