// Maps namespaces of Apollo to configs.
#pragma once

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
  std::vector<std::string> clusters;  // the requested cluster, that of its data center, `default`
};
Place place_of(std::string_view environment, std::string_view application, std::string_view cluster,
               std::string_view data_center);

struct Found {
  ReleasePtr own, shared;  // the configs of the application and of the shared application. Either may be null
  explicit operator bool() const { return own || shared; }
  bool operator==(const Found& other) const { return view::same(own, other.own) && view::same(shared, other.shared); }
};
// The published configs of a namespace. `with_shared`: the caller may read the shared application.
Found find_namespace(const service::Context& context, const Place& place, const Namespace& name, bool with_shared);
// Their keys. Usually it needs no content, and so is much cheaper.
std::vector<std::string> keys_of_namespace(const service::Context& context, const Place& place, const Namespace& name,
                                           bool with_shared);

bool has_gray_releases(const Found& published);
// The releases of `published` that this instance gets, with gray releases.
Found given_of(const Found& published, const InstanceIdentity& who);

// The releases that exist, the shared one first.
std::vector<ReleasePtr> in_merge_order(const Found& found);
// The keys of a namespace that is not a text. `configs`: of in_merge_order().
FlatKeys merged_items(std::span<const service::FlatConfigPtr> configs);

// Finds a published config of the namespace whose name differs only in upper and lower case.
ReleasePtr find_ignoring_case(const view::View& view, const Place& place, std::string_view application,
                              const Namespace& name);

// The applications whose configs form the namespace: the client's own, then the shared one.
std::vector<std::string> applications_of(const service::Context& context, const Place& place, const Namespace& name,
                                         bool with_shared);

}  // namespace cc::api::apollo
