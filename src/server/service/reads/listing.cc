#include "server/service/reads/listing.h"

#include <algorithm>
#include <utility>

#include "server/service/reads/readable_configs.h"
#include "server/service/response_queue.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxInlineListing = 16'384;  // a few milliseconds, once after each change

// Equal for callers who may read the same configs below the prefix.
ResponseCacheKey listing_cache_key(const ServiceContext& services, const identity::Caller& caller,
                                   std::string_view prefix) {
  ResponseCacheKey name(prefix);
  if (can_read_prefix(caller, prefix)) return name;
  name.add_parameter("only");
  for (const std::string& readable : readable_prefixes(services.view, caller, prefix))
    name.add_parameter(readable);
  return name;
}

ResponseCacheKey listing_variant(const ServiceContext& services, const RequestContext& ctx,
                                 const ConfigListing& listing) {
  ResponseCacheKey variant;
  for (const ConfigAddress& address : listing.secret_scopes)
    variant.add_parameter(can_reveal_secret(*ctx.caller, address) ? "revealed" : "");
  for (const std::string& address : listing.overlay_addresses) {
    const ReleasePtr release = services.view.find(address, ctx.instance);
    variant.add_parameter(release ? release->etag : "");
  }
  return variant;
}

// Replaces published releases and tombstones by what the caller gets. A release that is withheld from it stays as it
// is, so that its name can be listed, and the first of them is stored in `withheld`.
std::vector<view::PackedReleasePtr> resolve_for_caller(const RequestContext& ctx,
                                                       std::vector<view::PackedReleasePtr> releases,
                                                       std::string* withheld = nullptr) {
  std::erase_if(releases, [&](const auto& release) { return view::is_deleted_for(*release, ctx.instance); });
  for (view::PackedReleasePtr& release : releases) {
    if (release->overlay() != nullptr)
      release = view::PackedRelease::pack(view::select_release(release->unpack(), ctx.instance));
  }
  std::erase_if(releases, [&](const view::PackedReleasePtr& release) {
    return release->is_secret() &&
           !can_reveal_secret(*ctx.caller, ConfigAddress::from_parts(split_config_address(release->address())));
  });
  for (view::PackedReleasePtr& release : releases) {
    if (!release->is_restricted()) continue;
    const Result<ReleasePtr> served = release_for_recipient(*ctx.caller, release->unpack(), Recipient::program);
    if (!served && withheld != nullptr && withheld->empty()) *withheld = release->address();
    if (served && (*served)->is_revealed) release = view::PackedRelease::pack(*served);
  }
  return releases;
}

bool is_in_same_application(const ConfigAddress& address, std::string_view other) {
  const ConfigAddressParts parts = split_config_address(other);
  return address.environment == parts.environment && address.application == parts.application;
}

// `readable`: the readable releases and tombstones below the prefix.
ConfigListingPtr make_listing(const ServiceContext& services, const RequestContext& ctx, std::string_view prefix,
                              std::vector<view::PackedReleasePtr> readable) {
  auto listing = std::make_shared<ConfigListing>();
  Revision latest = 0;
  std::size_t existing = 0;
  for (const view::PackedReleasePtr& release : readable) {
    latest = std::max(latest, release->last_change_revision());
    if (release->is_deleted() && release->overlay() == nullptr) continue;
    if (!view::is_deleted_for(*release, ctx.instance)) ++existing;
    if (release->overlay() != nullptr) listing->overlay_addresses.emplace_back(release->address());
    const bool can_have_secrets =
        release->is_secret() || release->has_encrypted_values() || release->overlay() != nullptr;
    if (can_have_secrets &&
        (listing->secret_scopes.empty() || !is_in_same_application(listing->secret_scopes.back(), release->address())))
      listing->secret_scopes.push_back(ConfigAddress::from_parts(split_config_address(release->address())));
  }
  const ResponseCacheKey variant = listing_variant(services, ctx, *listing);
  listing->caller_variant_key = variant.request_key();
  // Each change gives a release or a tombstone a revision that is higher than all before.
  listing->cache_key = listing_cache_key(services, *ctx.caller, prefix);
  listing->cache_key.append_key(variant)
      .add_version(services.view.load_generation())
      .add_version(latest)
      .add_version(readable.size());

  for (const view::PackedReleasePtr& release :
       resolve_for_caller(ctx, std::move(readable), &listing->withheld_address)) {
    ++listing->config_count;
    listing->content_bytes += release->content_size();
    listing->max_content_bytes = std::max(listing->max_content_bytes, release->content_size());
    const std::string_view environment = split_config_address(release->address()).environment;
    auto counted = listing->count_by_environment.find(environment);
    if (counted == listing->count_by_environment.end())
      counted = listing->count_by_environment.emplace(environment, 0).first;
    ++counted->second;
    if (release->is_secret() || release->is_revealed())
      listing->secret_reveals.push_back(
          {.audit_target = std::string(release->address()), .release_number = release->number()});
  }
  if (!listing->secret_reveals.empty()) listing->cache_key.mark_secret();
  // Also if there are no other configs: it must not tell whether they exist.
  listing->is_filtered_by_permissions = listing->config_count != existing || !can_read_prefix(*ctx.caller, prefix);
  return listing;
}

std::size_t listing_bytes(const ConfigListing& listing) {
  std::size_t bytes = sizeof(ConfigListing) + 2 * listing.cache_key.size_bytes() +
                      listing.count_by_environment.size() * kEstimatedResponseBytesPerItem;
  for (const std::string& address : listing.overlay_addresses)
    bytes += sizeof(std::string) + address.size();
  for (const SecretReveal& secret : listing.secret_reveals)
    bytes += sizeof(SecretReveal) + secret.audit_target.size();
  return bytes + listing.secret_scopes.size() * (sizeof(ConfigAddress) + SizeLimits{}.max_address_bytes());
}

}  // namespace

bool is_listing_expensive(ServiceContext& services, const RequestContext& ctx, std::string_view prefix) {
  const std::uint64_t generation = services.view.prefix_generation(prefix);
  const ResponseCacheKey name = listing_cache_key(services, *ctx.caller, prefix);
  ConfigListingPtr listing = services.listing_cache.find(name.request_key(), generation);
  if (!listing) {
    auto readable = list_readable_configs(services.view, *ctx.caller, prefix, "", kMaxInlineListing,
                                          view::TombstonePolicy::include);
    if (readable.size() < kMaxInlineListing) {
      listing = make_listing(services, ctx, prefix, std::move(readable));
    } else {
      auto unfinished = std::make_shared<ConfigListing>();
      unfinished->is_truncated = true;
      listing = std::move(unfinished);
    }
    services.listing_cache.put(name.request_key(), generation, listing, listing_bytes(*listing), ctx.quota_owner());
  }
  return listing->is_truncated || listing->config_count >= kMaxInlineListing;
}

ConfigListingPtr get_config_listing(ServiceContext& services, const RequestContext& ctx, std::string_view prefix) {
  const std::uint64_t generation = services.view.prefix_generation(prefix);
  ResponseCacheKey name = listing_cache_key(services, *ctx.caller, prefix);
  ConfigListingPtr listing = services.listing_cache.find(name.request_key(), generation);
  if (listing && !listing->is_truncated) {
    const ResponseCacheKey variant = listing_variant(services, ctx, *listing);
    if (variant.request_key() == listing->caller_variant_key) return listing;
    // Callers who get other releases than the first one have a listing of their own.
    if (ConfigListingPtr cached = services.listing_cache.find(name.append_key(variant).request_key(), generation))
      return cached;
  }
  listing = make_listing(services, ctx, prefix,
                         list_readable_configs(services.view, *ctx.caller, prefix, view::TombstonePolicy::include));
  services.listing_cache.put(name.request_key(), generation, listing, listing_bytes(*listing), ctx.quota_owner());
  return listing;
}

ListedReleasesPtr get_listed_releases(const ServiceContext& services, const RequestContext& ctx,
                                      std::string_view prefix, const ConfigListing& listing) {
  ListedReleasesPtr releases = listing.releases.lock();
  if (!releases) {
    listing.releases = releases = std::make_shared<const std::vector<view::PackedReleasePtr>>(resolve_for_caller(
        ctx, list_readable_configs(services.view, *ctx.caller, prefix, view::TombstonePolicy::with_overlay)));
  }
  return releases;
}

Result<> reveal_listing(ServiceContext& services, const RequestContext& ctx, const ConfigListing& listing) {
  if (!listing.withheld_address.empty())
    TRYV(reveal_release(services, ctx, services.view.find(listing.withheld_address, ctx.instance), Recipient::program));
  for (const auto& [environment, count] : listing.count_by_environment)
    services.read_counts->add(environment, count);
  if (!listing.secret_reveals.empty()) mark_response_private(ctx);
  if (ctx.caller->kind != identity::Caller::Kind::user) return {};  // no record is written for the others
  for (const SecretReveal& secret : listing.secret_reveals)
    authorize_secret_reveal(ctx, secret.audit_target, secret.release_number);
  return {};
}

}  // namespace cc::service
