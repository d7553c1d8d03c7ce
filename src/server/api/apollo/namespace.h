// Maps namespaces of Apollo to configs.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/apollo/request.h"
#include "server/service/context.h"

namespace cc::api::apollo {

// The ID of a client without an application; it reads public namespaces.
inline constexpr std::string_view kNoApplication = "ApolloNoAppIdPlaceHolder";

// The environment, applications and clusters in which the namespaces of a client are searched.
struct Place {
  std::string environment, application;
  std::vector<std::string>
      clusters;  // the requested cluster unless it is `default`, that of its data center, `default`
};
Place place_of(std::string_view environment, std::string_view application, std::string_view cluster,
               std::string_view data_center);

// The application that an appId means, if it exists only in other upper and lower case; otherwise "".
std::string respelled_application(const service::Context& context, std::string_view environment,
                                  std::string_view app_id);
// Only then may a response depend on that spelling.
bool reads_application(const service::Context& context, const service::SessionPtr& session,
                       std::string_view environment, std::string_view application);

// A cluster that may have a namespace, in one spelling of both names. Valid until the view changes.
struct Location {
  std::string stem;  // the key of its configs without an ending that the client does not name
  // The releases and tombstones for Namespace::configs. Null for those that do not exist or do not count.
  std::array<const view::PackedRelease*, Namespace::kMaxConfigs> configs{};
  bool is_from_apollo = false;  // in any of the clusters; then only the first of Namespace::configs counts

  const view::PackedRelease* published() const;  // the first; or null
};
// In order of precedence: by cluster, and the client's spelling, which is always there, before others.
std::vector<Location> locations_of(const view::View& view, const Place& place, std::string_view application,
                                   const Namespace& name);
// Those of the client's application, then those of the shared one.
std::vector<Location> all_locations_of(const service::Context& context, const Place& place, const Namespace& name,
                                       bool with_shared);
// The configs that form the namespace: the first published one of each application.
std::vector<const view::PackedRelease*> served_from(const std::vector<Location>& all, const Namespace& name);

struct Found {
  ReleasePtr own, shared;  // the configs of the application and of the shared application. Either may be null
  explicit operator bool() const { return own || shared; }
  bool operator==(const Found& other) const { return view::same(own, other.own) && view::same(shared, other.shared); }
};
// The published configs of a namespace. `with_shared`: the caller may read the shared application.
Found find_namespace(const service::Context& context, const Place& place, const Namespace& name, bool with_shared);

bool has_gray_releases(const Found& published);
// The releases of `published` that this instance gets, with gray releases.
Found given_of(const Found& published, const InstanceIdentity& who);

// The releases that exist, the shared one first.
std::vector<ReleasePtr> in_merge_order(const Found& found);
// The keys of a namespace that is not a text. `configs`: of in_merge_order().
FlatKeys merged_items(std::span<const service::FlatConfigPtr> configs);

// The applications whose configs form the namespace: the client's own, then the shared one.
std::vector<std::string> applications_of(const service::Context& context, const Place& place, const Namespace& name,
                                         bool with_shared);

}  // namespace cc::api::apollo
