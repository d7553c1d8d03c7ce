// Lists the configs under a prefix as one caller sees them. The view is searched once after each change in the
// application. The cost of later requests does not depend on the number of configs.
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

// Sorted by address, as the instance gets them, and values decrypted. Omits secret configs that the caller may not
// see.
using ListedReleasesPtr = std::shared_ptr<const std::vector<view::PackedReleasePtr>>;

struct ConfigListing {
  ResponseCacheKey cache_key;  // covers the prefix and the releases
  std::size_t config_count = 0;
  std::uint64_t content_bytes = 0, max_content_bytes = 0;
  bool is_filtered_by_permissions = false;  // the caller cannot see everything that is, or could be, under the prefix

  // The other members are for the functions below.
  bool is_truncated = false;                   // the search was not finished, and no other member is set
  std::vector<std::string> overlay_addresses;  // the configs and tombstones that have an overlay
  std::vector<ConfigAddress> secret_scopes;    // one address from each application that may have secrets
  std::vector<SecretReveal> secret_reveals;    // the listed releases that are secret or decrypted
  std::string withheld_address;                // the first listed config whose content the caller does not get
  std::map<std::string, std::uint64_t, std::less<>> count_by_environment;  // numbers of listed configs
  std::string caller_variant_key;  // which variants of `overlay_addresses` and `secret_scopes` the caller gets
  mutable ListedReleasesPtr::weak_type releases;  // alive only while a request uses them
};
using ConfigListingPtr = std::shared_ptr<const ConfigListing>;

// Returns true if get_config_listing() would take too long for an I/O thread. See
// http::Request::try_defer_to_background().
bool is_listing_expensive(ServiceContext& services, const RequestContext& ctx, std::string_view prefix);
ConfigListingPtr get_config_listing(ServiceContext& services, const RequestContext& ctx, std::string_view prefix);
// `listing` must come from get_config_listing() with the same arguments, and the view must not have changed since.
ListedReleasesPtr get_listed_releases(const ServiceContext& services, const RequestContext& ctx,
                                      std::string_view prefix, const ConfigListing& listing);
// Must succeed before the contents are sent. Fails if reveal_release() withholds one of them from a program. Records
// the reveal of their secrets, and updates the metrics.
Result<> reveal_listing(ServiceContext& services, const RequestContext& ctx, const ConfigListing& listing);

}  // namespace cc::service
