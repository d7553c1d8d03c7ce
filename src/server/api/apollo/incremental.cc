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
#include "server/service/configs/base_release.h"
#include "server/service/configs/property_sources.h"
#include "server/service/secrets/open_secrets.h"

namespace cc::api::apollo {
namespace {

constexpr std::size_t kFingerprintDigits = 16;
constexpr std::size_t kLongestReleaseKey = 128;

// The application's own release, then the shared one, as far as they exist.
std::vector<ReleasePtr> releases_of(const Found& found) {
  std::vector<ReleasePtr> releases{found.own, found.shared};
  std::erase(releases, nullptr);
  return releases;
}

std::string content_fingerprint(const Release& release) {
  return sha256_hex(fmt::format("{}\n{}\n{}", release.key_text, to_string(release.format), release.sha256))
      .substr(0, kFingerprintDigits);
}

// One part of the client's release key, if it is a release of one of the configs that the client gets now.
struct BaseCandidate {
  std::size_t part = 0;
  std::string_view fingerprint;
  service::WantedBase wanted;
  ReleasePtr in_view = nullptr;
};

// Empty if the key is malformed. The result refers to `parts`.
std::vector<BaseCandidate> base_candidates(const std::vector<std::string_view>& parts,
                                           const std::vector<ReleasePtr>& given) {
  if (parts.size() > given.size()) return {};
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
    for (std::size_t config = part; config <= part + given.size() - parts.size(); ++config)
      candidates.push_back({.part = part,
                            .fingerprint = fields[2],
                            .wanted = {.key = given[config]->key, .version = *version, .matches = matches}});
  }
  return candidates;
}

// Looks in the view. A part that is found there has no other candidate in the result.
std::vector<BaseCandidate> with_bases_in_view(const service::Context& context, const InstanceIdentity& who,
                                              std::vector<BaseCandidate> candidates) {
  std::set<std::size_t> found;
  for (BaseCandidate& each : candidates) {
    each.in_view = service::find_base_in_view(context, who, each.wanted);
    if (each.in_view) found.insert(each.part);
  }
  std::erase_if(candidates, [&](const BaseCandidate& each) { return !each.in_view && found.contains(each.part); });
  return candidates;
}

// Has no text that a client could vary without losing its base: comparing is expensive.
service::AnswerKey key_of_comparison(const std::vector<BaseCandidate>& candidates, const Found& given) {
  service::AnswerKey key("apollo comparison");
  key.add_source(given.own.get()).add_source(given.shared.get());
  // A base in the view can be a gray release, which other instances must not find.
  for (const BaseCandidate& each : candidates)
    key.add(std::to_string(each.part))
        .add(each.fingerprint)
        .add(each.in_view ? "" : std::to_string(each.wanted.version));
  return key;
}

// The release of each part; null where none is found. Blocks.
std::vector<ReleasePtr> find_bases(const service::SharedParts& node, const std::vector<BaseCandidate>& candidates) {
  std::vector<ReleasePtr> bases(candidates.back().part + 1);
  for (const BaseCandidate& each : candidates) {
    if (!bases[each.part])
      bases[each.part] = each.in_view ? each.in_view : service::find_base_in_history(node, each.wanted);
  }
  return bases;
}

// The keys that a client has with these releases. The first release has priority.
Result<FlatKeys> keys_of_namespace(const std::vector<ReleasePtr>& releases) {
  FlatKeys keys;
  for (const ReleasePtr& release : std::views::reverse(releases)) {
    TRY(const FlatDocuments documents, flatten(release->format, service::public_content(*release)));
    merge(keys, documents, service::kNoProfile);
  }
  return keys;
}

boost::json::array configuration_changes(const FlatKeys& before, const FlatKeys& after) {
  constexpr std::string_view kType = "configurationChangeType";
  std::unordered_map<std::string_view, std::string_view> remaining;
  for (const FlatKey& each : before)
    remaining.emplace(each.key, each.value);
  boost::json::array changes;
  for (const FlatKey& each : after) {
    const auto old = remaining.extract(each.key);
    if (old && old.mapped() == each.value) continue;
    changes.push_back({{"key", each.key}, {"newValue", each.value}, {kType, old ? "MODIFIED" : "ADDED"}});
  }
  for (const FlatKey& each : before) {
    if (remaining.contains(each.key)) changes.push_back({{"key", each.key}, {kType, "DELETED"}});
  }
  return changes;
}

// The list of changes as JSON; empty if they do not pay.
Result<service::MadeAnswer> compare_namespaces(const std::vector<ReleasePtr>& bases,
                                               const std::vector<ReleasePtr>& given) {
  TRY(const FlatKeys before, keys_of_namespace(bases));
  TRY(const FlatKeys after, keys_of_namespace(given));
  std::string changes = boost::json::serialize(configuration_changes(before, after));
  std::size_t whole = 0;
  for (const FlatKey& each : after)
    whole += each.key.size() + each.value.size();
  if (!service::difference_pays(changes.size(), whole)) return service::MadeAnswer{};
  return service::MadeAnswer{.bytes = std::move(changes)};
}

}  // namespace

std::string incremental_release_key(const Found& given) {
  std::string key;
  for (const ReleasePtr& release : releases_of(given)) {
    // A hash of a secret would be in the logs of proxies.
    if (release->secret || release->shows_values) return release_key_of(given.own, given.shared);
    key += fmt::format("{}r{}-v{}-{}", key.empty() ? "" : "+", release->revision, release->version,
                       content_fingerprint(*release));
  }
  return key;
}

Task<std::optional<SharedBody>> incremental_body(service::Context& context, const Found& given,
                                                 const IncrementalRequest& request) {
  const std::vector<ReleasePtr> releases = releases_of(given);
  std::size_t size = 0;
  for (const ReleasePtr& release : releases) {
    if (!service::allows_difference(context, *release)) co_return std::nullopt;
    size += release->content.size();
  }
  if (size < service::kSmallestForDifference || request.release_key.size() > kLongestReleaseKey) co_return std::nullopt;
  const std::vector<BaseCandidate> candidates =
      with_bases_in_view(context, request.who, base_candidates(split(request.release_key, '+'), releases));
  if (candidates.empty()) co_return std::nullopt;

  const service::AnswerKey key = key_of_comparison(candidates, given);
  const service::MakeAnswer make = [&]() -> Result<service::MadeAnswer> {
    const std::vector<ReleasePtr> bases = find_bases(context, candidates);
    if (std::ranges::any_of(bases, std::logical_not())) return service::MadeAnswer{};
    return compare_namespaces(bases, releases);
  };
  const auto answer = co_await service::shared_answer(context, request.owner, key, service::kLargeResponse, make);
  if (!answer || (*answer)->bytes.empty()) co_return std::nullopt;

  SharedBody body{.key = service::AnswerKey("apollo changes"),
                  .maker = request.owner,
                  .work = (*answer)->bytes.size(),
                  .make = [members = std::string(request.members), changes = *answer] {
                    return fmt::format(R"({{{},"configSyncType":"IncrementalSync","configurationChanges":{}}})",
                                       members, changes->bytes);
                  }};
  body.key.add(request.members).add_sources(key);
  co_return body;
}

}  // namespace cc::api::apollo
