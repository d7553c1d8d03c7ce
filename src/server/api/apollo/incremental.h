// Incremental responses for apollo-client 2.5: the changed keys since the releases that its release key names.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "server/api/apollo/namespace.h"
#include "server/api/cached_response.h"
#include "server/service/context.h"

namespace cc::api::apollo {

// Like make_release_key(), but any node can find the contents by it: "r127-v3-5d41402abc4b2a76" for each release. The
// client cannot check the result of changes, so the last part identifies the content, also after a restore. With
// secrets it is make_release_key(). `served_releases`: the releases in the form that the caller gets.
std::string make_incremental_release_key(const NamespaceReleases& served_releases);

struct IncrementalRequest {
  identity::Owner owner;  // of the request
  const InstanceIdentity& instance;
  std::string_view release_key;          // of the client
  std::string_view common_json_members;  // those that the response has in any case, as JSON: "appId":"shop",…
};

// The body with the changes that lead to `served_releases`. Nothing if the base is unknown or they do not pay: then
// send all keys. requires: the caller may read `served_releases`, and the namespace has keys, not a text.
Task<std::optional<CachedBodySpec>> build_incremental_body(service::ServiceContext& services,
                                                           const NamespaceReleases& served_releases,
                                                           const IncrementalRequest& request);

}  // namespace cc::api::apollo
