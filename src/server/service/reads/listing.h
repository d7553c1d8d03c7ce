// The configs below a prefix as one caller gets them. The view is searched once after each change in the application;
// further requests take no time that depends on the number of configs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/service/audit/record_reveals.h"
#include "server/service/context.h"

namespace cc::service {

// In order of key; with gray releases and decrypted values, and without secret configs that the caller may not see.
using ListedReleases = std::shared_ptr<const std::vector<view::PackedReleasePtr>>;

struct ConfigListing {
  ResponseCacheKey cache_key;  // of the prefix and the releases
  std::size_t config_count = 0;
  std::uint64_t content_bytes = 0, max_content_bytes = 0;
  bool is_filtered_by_permissions = false;  // the caller may not see all that is, or could be, below the prefix

  // The other members are for the functions below.
  bool is_truncated = false;                 // the search was not finished, and no other member is set
  std::vector<std::string> gray_addresses;   // the keys of the configs with gray releases
  std::vector<ConfigAddress> secret_scopes;  // a key of each application that has secrets
  std::vector<SecretReveal> secret_reveals;  // the listed releases that are secret or decrypted
  std::map<std::string, std::uint64_t, std::less<>> count_by_environment;  // numbers of listed configs
  std::string caller_variant_key;              // what the caller gets of `gray_addresses` and `secret_scopes`
  mutable ListedReleases::weak_type releases;  // exist while a request needs them
};
using ConfigListingPtr = std::shared_ptr<const ConfigListing>;

// Whether get_listing() would search too long for an I/O thread: see http::Request::try_defer_to_background().
bool is_listing_expensive(ServiceContext& services, const RequestContext& ctx, std::string_view prefix);
ConfigListingPtr get_listing(ServiceContext& services, const RequestContext& ctx, std::string_view prefix);
// requires: get_listing() has returned `listing` for these arguments, and the view has not changed since.
ListedReleases get_listed_releases(const ServiceContext& services, const RequestContext& ctx, std::string_view prefix,
                                   const ConfigListing& listing);
// Call it when the contents are sent: it opens the secrets, and counts for the metrics.
void record_listing_read(ServiceContext& services, const RequestContext& ctx, const ConfigListing& listing);

}  // namespace cc::service
