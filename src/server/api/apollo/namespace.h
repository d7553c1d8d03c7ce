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
struct NamespaceSearchScope {
  std::string environment, application;
  // The requested cluster unless it is `default`, that of its data center, `default`.
  std::vector<std::string> clusters;
};
NamespaceSearchScope make_search_scope(std::string_view environment, std::string_view application,
                                       std::string_view cluster, std::string_view data_center);

// Returns the application's actual name if `app_id` matches it only case-insensitively, and "" otherwise.
std::string find_application_ignoring_case(const service::ServiceContext& services, std::string_view environment,
                                           std::string_view app_id);
// A response may depend on the result of find_application_ignoring_case() only if this returns true.
bool can_read_application(const service::ServiceContext& services, const service::SessionPtr& session,
                          std::string_view environment, std::string_view application);

// A cluster that may have a namespace, in one spelling of both names. Valid until the view changes.
struct NamespaceLocation {
  std::string address_prefix;  // the config address, minus any extension that the client did not specify
  // The release or tombstone for each of NamespaceName::config_names, or null if it is missing or ignored.
  std::array<const view::PackedRelease*, NamespaceName::kMaxCandidateConfigs> releases{};
  bool is_imported_from_apollo = false;  // in any cluster; if set, only the first of `config_names` is used

  // Returns the first of them that exists for the instance, or null.
  const view::PackedRelease* first_existing(const InstanceIdentity& instance) const;
  bool is_published() const { return first_existing(view::kBaselineInstance) != nullptr; }
};
// Returns the locations in order of precedence: by cluster, with the client's spelling (always included) first.
std::vector<NamespaceLocation> find_namespace_locations(const view::ConfigView& view, const NamespaceSearchScope& scope,
                                                        std::string_view application, const NamespaceName& name,
                                                        const InstanceIdentity& instance);
// Returns the locations in the client's application, followed by those in the shared application.
std::vector<NamespaceLocation> find_all_namespace_locations(const service::ServiceContext& services,
                                                            const NamespaceSearchScope& scope,
                                                            const NamespaceName& name, bool include_shared,
                                                            const InstanceIdentity& instance);
// Returns the configs that form the namespace: the first one of each application that exists for the instance.
std::vector<const view::PackedRelease*> select_served_releases(const std::vector<NamespaceLocation>& locations,
                                                               const NamespaceName& name,
                                                               const InstanceIdentity& instance);

// Where a new config would become part of a namespace, or replace one that is.
struct FutureSources {
  std::vector<std::string> addresses, prefixes;
};
FutureSources list_future_sources(const std::vector<NamespaceLocation>& locations, const NamespaceName& name,
                                  const InstanceIdentity& instance);

struct NamespaceReleases {
  // The configs of the application and of the shared application. Either may be null.
  ReleasePtr application_release, shared_release;
  bool depends_on_instance = false;  // True if a config that the name can refer to has an overlay.
  explicit operator bool() const { return application_release || shared_release; }
  bool operator==(const NamespaceReleases& other) const {
    return view::is_same_release(application_release, other.application_release) &&
           view::is_same_release(shared_release, other.shared_release);
  }
};
// Returns the configs of a namespace as the instance gets them. Set `include_shared` if the caller may read the shared
// application.
NamespaceReleases find_namespace_releases(const service::ServiceContext& services, const NamespaceSearchScope& scope,
                                          const NamespaceName& name, bool include_shared,
                                          const InstanceIdentity& instance);

// Returns the non-null releases, the shared one first.
std::vector<ReleasePtr> releases_in_merge_order(const NamespaceReleases& namespace_releases);
// Merges the keys of a key-value namespace. `configs` must be ordered by releases_in_merge_order().
FlatKeyValues merge_items(std::span<const service::FlatConfigPtr> configs);

// The applications whose configs form the namespace: the client's own, then the shared one.
std::vector<std::string> applications_to_search(const service::ServiceContext& services,
                                                const NamespaceSearchScope& scope, const NamespaceName& name,
                                                bool include_shared);

}  // namespace cc::api::apollo
