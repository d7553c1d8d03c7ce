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
inline constexpr std::string_view kNoAppIdPlaceholder = "ApolloNoAppIdPlaceHolder";

// The environment, applications and clusters in which the namespaces of a client are searched.
struct SearchScope {
  std::string environment, application;
  std::vector<std::string>
      clusters;  // the requested cluster unless it is `default`, that of its data center, `default`
};
SearchScope make_search_scope(std::string_view environment, std::string_view application, std::string_view cluster,
                              std::string_view data_center);

// The application that an appId means, if it exists only in other upper and lower case; otherwise "".
std::string find_application_ignoring_case(const service::ServiceContext& services, std::string_view environment,
                                           std::string_view app_id);
// Only then may a response depend on that spelling.
bool can_read_application(const service::ServiceContext& services, const service::SessionPtr& session,
                          std::string_view environment, std::string_view application);

// A cluster that may have a namespace, in one spelling of both names. Valid until the view changes.
struct NamespaceLocation {
  std::string address_stem;  // the key of its configs without an ending that the client does not name
  // The releases and tombstones for NamespaceName::configs. Null for those that do not exist or do not count.
  std::array<const view::PackedRelease*, NamespaceName::kMaxConfigs> releases{};
  bool is_from_apollo = false;  // in any of the clusters; then only the first of NamespaceName::configs counts

  const view::PackedRelease* first_published() const;  // the first; or null
};
// In order of precedence: by cluster, and the client's spelling, which is always there, before others.
std::vector<NamespaceLocation> find_namespace_locations(const view::ConfigView& view, const SearchScope& scope,
                                                        std::string_view application, const NamespaceName& name);
// Those of the client's application, then those of the shared one.
std::vector<NamespaceLocation> find_all_namespace_locations(const service::ServiceContext& services,
                                                            const SearchScope& scope, const NamespaceName& name,
                                                            bool include_shared);
// The configs that form the namespace: the first published one of each application.
std::vector<const view::PackedRelease*> select_served_releases(const std::vector<NamespaceLocation>& locations,
                                                               const NamespaceName& name);

struct NamespaceReleases {
  ReleasePtr application_release,
      shared_release;  // the configs of the application and of the shared application. Either may be null
  explicit operator bool() const { return application_release || shared_release; }
  bool operator==(const NamespaceReleases& other) const {
    return view::is_same_release(application_release, other.application_release) &&
           view::is_same_release(shared_release, other.shared_release);
  }
};
// The published configs of a namespace. `include_shared`: the caller may read the shared application.
NamespaceReleases find_namespace_releases(const service::ServiceContext& services, const SearchScope& scope,
                                          const NamespaceName& name, bool include_shared);

bool has_gray_releases(const NamespaceReleases& published);
// The releases of `published` that this instance gets, with gray releases.
NamespaceReleases resolve_gray_releases(const NamespaceReleases& published, const InstanceIdentity& instance);

// The releases that exist, the shared one first.
std::vector<ReleasePtr> to_merge_order(const NamespaceReleases& source);
// The keys of a namespace that is not a text. `configs`: of to_merge_order().
FlatKeyValues merge_items(std::span<const service::FlatConfigPtr> configs);

// The applications whose configs form the namespace: the client's own, then the shared one.
std::vector<std::string> source_applications(const service::ServiceContext& services, const SearchScope& scope,
                                             const NamespaceName& name, bool include_shared);

}  // namespace cc::api::apollo
